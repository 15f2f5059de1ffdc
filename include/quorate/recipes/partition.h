// A partition: it shares things out among the components that are there. No thing belongs to two of them at the same
// time.
//
//   quorate::Partition shards(registry, "/shards", {"a", "b", "c", "d"});
//   shards.on_changed([](const std::set<std::string>& mine) { serve(mine); });
//   …
//   if (shards.owns("a")) write_to_a();      // ask just before acting
//
// When a component comes or goes, the things are shared out anew. A thing gets its new owner when the former one has given
// it up, or has lost it for certain (lock.h).
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "quorate/lock.h"

namespace [[gnu::visibility("default")]] quorate {

/// The component's thread.
class Partition {
public:
    /// All components must name the same things.
    Partition(Registry& registry, const std::string& path, std::vector<std::string> things);
    Partition(Partition&&) noexcept;
    Partition& operator=(Partition&&) noexcept;
    ~Partition();

    /// What on_changed() told last. A component that was stopped or cut off may have lost some of it since.
    const std::set<std::string>& mine() const;
    /// Whether the thing belongs to this component for certain, at this moment (Lock::held()).
    bool owns(const std::string& thing) const;
    void on_changed(std::function<void(const std::set<std::string>& mine)> handler);  ///< told what is its own now
    /// Tells why this component can't have anything, as Lock::on_refused() does.
    void on_refused(std::function<void(const Error&)> handler);

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace quorate
