// Partition distributes a fixed set of items (`things`) over the live components. An item never has
// two owners at the same time.
//
//   quorate::Partition shards(registry, "/shards", {"a", "b", "c", "d"});
//   shards.on_changed([](const std::set<std::string>& mine) { serve(mine); });
//   …
//   if (shards.owns("a")) write_to_a();      // check immediately before acting
//
// The items are reassigned whenever a component joins or leaves. The new owner gets an item only
// after the previous owner has released it or has certainly lost it (lock.h).
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "quorate/lock.h"

namespace [[gnu::visibility("default")]] quorate {

/// One component's handle to a partition. No function blocks. Use it only on the component's
/// thread.
class Partition {
public:
    /// Joins the partition at `path`. All components must pass the same `things`, in the same
    /// order.
    Partition(Registry& registry, const std::string& path, std::vector<std::string> things);
    Partition(Partition&&) noexcept;
    Partition& operator=(Partition&&) noexcept;
    ~Partition();

    /// Returns the items last reported to on_changed(). A component that was stopped or
    /// disconnected may have lost some of them since.
    const std::set<std::string>& mine() const;
    /// Returns true if this component is certain to own `thing` now (see Lock::held()).
    bool owns(const std::string& thing) const;
    /// Sets the handler that is called with this component's items whenever they change.
    void on_changed(std::function<void(const std::set<std::string>& mine)> handler);
    /// Sets the handler that is called if this component cannot join the partition or queue for an
    /// item's lock. It receives the errors of Registry::announce() and Lock::on_refused().
    void on_refused(std::function<void(const Error&)> handler);

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace quorate
