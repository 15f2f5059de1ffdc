#include "channel/breaker.h"

#include <algorithm>
#include <utility>

namespace quorate::channel {

namespace {
/// The breaker trips when excess_losses_ reaches this value. Each loss adds 1, and each delivery
/// subtracts 2. Random loss of 50% trips it only about once in 10^8 packets.
constexpr int max_excess_losses = 40;
constexpr int trials_to_close = 3;
constexpr base::Nanos first_hold_off = std::chrono::seconds(2);
constexpr base::Nanos longest_hold_off = std::chrono::seconds(64);
/// This many outages, less than collapse_gap apart, count as congestion collapse.
constexpr int collapse_outages = 5;
constexpr base::Nanos collapse_gap = std::chrono::milliseconds(500);
/// The shortest outage that counts towards congestion collapse. Random loss alone can cause shorter
/// outages if the heartbeat interval is small.
constexpr base::Nanos least_counted_outage = std::chrono::milliseconds(25);
/// The minimum time for which only TCP is used after a congestion collapse. It lets the backlog
/// drain and the group elect a leader.
constexpr base::Nanos collapse_hold_off = std::chrono::seconds(8);
}  // namespace

void Breaker::note_delivery() {
    excess_losses_ = std::max(excess_losses_ - 2, 0);
}

void Breaker::note_losses(int count, base::Nanos now) {
    excess_losses_ += count;
    if (excess_losses_ >= max_excess_losses) trip(now);
}

void Breaker::note_outage(base::Nanos length, base::Nanos lease, bool is_lossy, base::Nanos now) {
    if (now - length > std::exchange(outage_ended_at_, now) + collapse_gap) outages_in_series_ = 0;
    if (length < least_counted_outage) return;
    // Give more weight to an outage that outlasts the leader's lease, because it can start an
    // election. All members then contact each other, and their probes and retransmissions can keep
    // a shared network overloaded forever.
    const bool is_long = length >= std::max(lease, 6 * least_counted_outage);
    outages_in_series_ =
        std::min(outages_in_series_ + (is_long ? collapse_outages - 1 : 1), collapse_outages);
    if (outages_in_series_ >= collapse_outages && is_lossy) note_collapse(now);
}

void Breaker::note_collapse(base::Nanos now) {
    trip(now, collapse_hold_off);
}

void Breaker::trip(base::Nanos now, base::Nanos least_hold_off) {
    if (is_closed())
        hold_off_ = now < closed_at_ + longest_hold_off ? std::min(2 * hold_off_, longest_hold_off)
                                                        : first_hold_off;
    hold_off_ = std::max(hold_off_, least_hold_off);
    is_closed_ = false;
    trial_at_ = now + hold_off_;
    excess_losses_ = successful_trials_ = 0;
}

void Breaker::note_trial(bool has_arrived, base::Nanos now) {
    if (!wants_trial(now)) return;
    successful_trials_ = has_arrived ? successful_trials_ + 1 : 0;
    if (!has_arrived) trial_at_ = now + first_hold_off / 2;
    if (successful_trials_ < trials_to_close) return;
    is_closed_ = true;
    closed_at_ = now;
}

}  // namespace quorate::channel
