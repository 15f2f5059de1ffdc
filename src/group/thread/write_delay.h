// Decides whether a durable member's worker briefly delays new requests to batch their disk writes.
// A component that receives many outcomes at once usually responds with as many new requests, one
// at a time. If the first request were written alone, the others would wait for two disk syncs.
//
//   delay.record_outcomes(outcomes, now, sync);  // at the end of a loop iteration
//   mailbox.may_sleep(delay.enough());           // sleep until delay.until() at most
//   if (mailbox.presses()) delay.end();          // an urgent request ends the delay
//   if (!delay.goes_on(mailbox.waiting(), now)) take_requests();
//
// If a delay collects too few requests, delaying is suspended for a while. The class makes no
// system calls.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/time.h"

namespace quorate::group {

class WriteDelay {
public:
    /// Records that the outcomes of `outcomes` logged requests were delivered, and starts a delay
    /// if it is likely to help. `sync` is the duration of the last disk sync; if that is short,
    /// batching gains nothing.
    void record_outcomes(std::size_t outcomes, base::Nanos now, base::Nanos sync) {
        if (outcomes < 2 || sync < shortest_sync) return;
        if (backoff_left_ > 0) {
            --backoff_left_;
            return;
        }
        if (until_ == base::never) until_ = now + std::min(sync, longest);
        enough_ += outcomes;
    }
    /// Returns the number of waiting commands that justifies waking the worker; at least 1.
    std::size_t enough() const { return std::max<std::size_t>(enough_, 1); }
    /// Returns the time at which the delay ends, or base::never if there is no delay.
    base::Nanos until() const { return until_; }
    /// Returns true if the `waiting` commands should be delayed further. Otherwise ends the delay.
    bool goes_on(std::size_t waiting, base::Nanos now) {
        if (until_ == base::never) return false;
        if (waiting < enough_ && now < until_) return true;
        // Back off if at most half of the expected commands came. If none came, the delay cost
        // nothing.
        if (waiting > 0 && 2 * waiting <= enough_) backoff_left_ = backoff_rounds;
        end();
        return false;
    }
    void end() {
        enough_ = 0;
        until_ = base::never;
    }

private:
    static constexpr base::Nanos shortest_sync = std::chrono::microseconds(50);
    static constexpr base::Nanos longest = std::chrono::microseconds(500);
    static constexpr int backoff_rounds = 50;

    std::size_t enough_ = 0;
    base::Nanos until_ = base::never;
    int backoff_left_ = 0;
};

}  // namespace quorate::group
