// The timers of a Channel (docs/internals/datagrams.md, Repair).
#pragma once

#include <algorithm>

#include "base/time.h"

namespace quorate::channel {

using base::Nanos;

class Timer {
public:
    void start(Nanos expiry) { expiry_ = expiry; }
    /// Starts the timer, unless it would expire sooner anyway.
    void advance(Nanos expiry) { expiry_ = std::min(expiry_, expiry); }
    void stop() { expiry_ = base::never; }

    Nanos expiry() const { return expiry_; }
    bool is_stopped() const { return expiry_ == base::never; }
    bool is_running(Nanos now) const { return !is_stopped() && now < expiry_; }
    bool has_expired(Nanos now) const { return now >= expiry_; }

private:
    Nanos expiry_ = base::never;
};

struct Timers {
    // Channel::transmit() acts when one of these three expires.
    Timer ack;    ///< sends an acknowledgement
    Timer probe;  ///< sends a probe
    Timer loss;   ///< declares a packet lost

    Timer collapse;  ///< trips the breaker if the group stays stuck while all paths are lossy

    // The others state a condition for as long as they run.
    Timer lossy;  ///< a packet was lost recently
    /// The same data was lost repeatedly, as behind a rate limiter. Probes and acknowledgements
    /// are rarer, because they would use up the permitted rate.
    Timer backoff;
    Timer throttled;   ///< the channel tries TCP, in case the network drops only UDP
    Timer tcp_tried;   ///< keeps `throttled` from starting again after TCP has stalled too
    Timer heartbeats;  ///< a lease or an election may depend on the channel
    Timer stuck;       ///< the group makes no progress (Channel::report_no_progress())
};

/// Returns the time elapsed since `since`, or 0 if `since` is in the future or base::never.
inline Nanos age_of(Nanos since, Nanos now) {
    return since < now ? now - since : Nanos{};
}

}  // namespace quorate::channel
