// Judges each LeaseChanged when it is dispatched, so that no handler starts to act on a lease that
// ended while the event was queued. The component's thread owns it.
#pragma once

#include <optional>
#include <utility>

#include "quorate/events.h"

namespace quorate::group {

class LeaseEventFilter {
public:
    /// Returns whether to deliver `event`. `held` is the token of the lease at this moment. The end
    /// of a lease is dropped only if its start was.
    bool admits(const LeaseChanged& event, std::optional<FencingToken> held) {
        if (!event.held) {
            delivered_.reset();
            return !std::exchange(has_dropped_start_, false);
        }
        const FencingToken token{event.epoch, event.term};
        if (delivered_ == token) return false;  // the worker has repeated the event
        has_dropped_start_ = held != token;
        if (!has_dropped_start_) delivered_ = token;
        return !has_dropped_start_;
    }
    /// Returns whether the component may hold a lease whose start was not delivered.
    bool has_dropped_start() const { return has_dropped_start_; }
    /// Call it for EventsLost. The component then queries the lease, and so needs its end.
    void on_events_lost() { has_dropped_start_ = false; }

private:
    std::optional<FencingToken> delivered_;  ///< The lease that the component believes it holds.
    bool has_dropped_start_ = false;
};

}  // namespace quorate::group
