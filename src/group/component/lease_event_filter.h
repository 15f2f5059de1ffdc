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
    /// of a lease is always delivered, because the component may have seen its start in
    /// am_leader().
    bool admits(const LeaseChanged& event, std::optional<FencingToken> held) {
        if (!event.held) {
            delivered_.reset();
            return true;
        }
        const FencingToken token{event.epoch, event.term};
        return held == token && std::exchange(delivered_, token) != token;
    }
    /// Returns whether the last delivered event started a lease. The worker may repeat that event.
    bool has_delivered_start() const { return delivered_.has_value(); }

private:
    std::optional<FencingToken> delivered_;
};

}  // namespace quorate::group
