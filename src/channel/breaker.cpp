#include "channel/breaker.h"

#include <algorithm>

namespace quorate::channel {

namespace {
/// The breaker trips when excess_losses_ reaches this value. Each loss adds 1, and each delivery
/// subtracts 2. Random loss of 50% trips it only about once in 10^8 packets.
constexpr int max_excess_losses = 40;
constexpr int trials_to_close = 3;
constexpr base::Nanos first_hold_off = std::chrono::seconds(2);
constexpr base::Nanos longest_hold_off = std::chrono::seconds(64);
}  // namespace

void Breaker::note_delivery() {
    excess_losses_ = std::max(excess_losses_ - 2, 0);
}

void Breaker::note_losses(int count, base::Nanos now) {
    excess_losses_ += count;
    if (excess_losses_ >= max_excess_losses) trip(now);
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
