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
    /// Records that the component was sent the outcomes of `outcomes` requests that went through
    /// the log, and starts a delay to wait for as many new requests. `sync` is the duration of the
    /// last disk sync. No delay starts for fewer than two outcomes, after a sync too short to be
    /// worth batching, or during a backoff.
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
    /// Returns true if a delay is running, has not timed out, and still expects more commands.
    /// Otherwise ends any delay and returns false. `waiting` is the number of commands in the
    /// mailbox.
    bool goes_on(std::size_t waiting, base::Nanos now) {
        if (until_ == base::never) return false;
        if (waiting < enough_ && now < until_) return true;
        // If at most half of the expected commands arrived, the delay held them up for little gain,
        // so skip the next delays. If none arrived, it held nothing up.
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
