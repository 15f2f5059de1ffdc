// A timer for the recipes, whose callback runs in a dispatch of the registry. This header needs
// only public ones.
#pragma once

#include <functional>
#include <memory>

#include "quorate/registry.h"

namespace quorate::group {

/// Use it only on the component's thread. It may outlive its registry.
class RegistryTimer {
public:
    /// `callback` must compare the time itself, because it also runs when the session changes.
    RegistryTimer(Registry& registry, std::function<void()> callback);

    /// Runs the callback after `delay`, and up to a heartbeat later. If the timer is already set
    /// to an earlier time, that time applies.
    void set(Duration delay);

private:
    struct Listener;
    std::shared_ptr<Listener> listener_;
};

}  // namespace quorate::group
