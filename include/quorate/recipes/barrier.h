// A barrier: components wait for each other, begin together and end together, as often as they like.
//
//   quorate::Barrier barrier(registry, "/night-shift", 3);
//   barrier.on_all_there([] { begin(); });      // all three are there
//   barrier.enter();
//   …
//   barrier.on_all_gone([] { report(); });
//   barrier.leave();
//
// If one component is to open a gate for all others, this takes no barrier: it creates a node, and the others watch it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

/// The component's thread.
class Barrier {
public:
    Barrier(Registry& registry, std::string path, std::size_t participants);
    Barrier(Barrier&&) noexcept;
    Barrier& operator=(Barrier&&) noexcept;
    ~Barrier();

    void enter();  ///< this component is there
    void leave();  ///< this component has done its part
    /// Told once after each enter(), when all participants were there at the same time. A component that looks late is
    /// told, too.
    void on_all_there(std::function<void()> handler);
    /// Told once after each leave(), when all who were there with this component have left the barrier, or the group.
    void on_all_gone(std::function<void()> handler);
    /// Tells why this component can't enter, as Lock::on_refused() does.
    void on_refused(std::function<void(const Error&)> handler);

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace quorate
