// The circuit breaker of a channel (RFC 8085, section 3.1.10). It trips (opens) if too many
// datagrams are lost, and the channel then sends its data only over TCP. After a hold-off time, the
// channel sends *trials*: probes padded to the full packet size. If they arrive, the breaker
// closes.
#pragma once

#include "base/time.h"

namespace quorate::channel {

class Breaker {
public:
    bool is_closed() const { return is_closed_; }
    /// Returns whether the breaker has been closed for at least as long as its last hold-off.
    bool has_settled(base::Nanos now) const { return is_closed_ && now >= closed_at_ + hold_off_; }
    /// Returns whether over two thirds of the recent packets were lost. One or two losses alone are
    /// not enough.
    bool has_heavy_loss() const { return excess_losses_ >= 3; }

    /// Reports that the peer has acknowledged a packet with data. While new frames go over TCP,
    /// such packets are too rare to measure the loss rate, so report empty packets too.
    void note_delivery();
    /// Reports the loss of `count` packets with data. The breaker trips if the loss rate stays
    /// above two thirds, which is more than any usable link loses at random.
    void note_losses(int count, base::Nanos now);
    /// Reports the end of an outage that lasted for `length`. Several outages in quick succession
    /// trip the breaker if `is_lossy` is true, meaning that all working paths have heavy loss. This
    /// detects a congestion collapse whose loss rate is too low for note_losses(). An outage counts
    /// as several if it lasts for the leader's `lease` and for at least 150 ms.
    void note_outage(base::Nanos length, base::Nanos lease, bool is_lossy, base::Nanos now);
    /// Opens the breaker for long enough that the network's backlog drains and an election ends.
    void note_collapse(base::Nanos now);
    /// Opens the breaker. Trials begin after the hold-off, which lasts at least `least_hold_off`.
    void trip(base::Nanos now, base::Nanos least_hold_off = {});

    /// Returns whether the next probe must be a trial (a full-size probe). Trials are due when the
    /// breaker is open and its hold-off time has passed.
    bool wants_trial(base::Nanos now) const { return !is_closed() && now >= trial_at_; }
    /// Records whether a trial (a full-size probe) has arrived. Several arrivals in a row close the
    /// breaker, so that the channel sends data as datagrams again.
    void note_trial(bool has_arrived, base::Nanos now);

private:
    bool is_closed_ = true;
    int excess_losses_ = 0;
    int successful_trials_ = 0;
    int outages_in_series_ = 0;
    base::Nanos outage_ended_at_ = base::long_ago;
    base::Nanos hold_off_{};
    base::Nanos trial_at_{};
    base::Nanos closed_at_ = base::long_ago;
};

}  // namespace quorate::channel
