#include "group/lease/component_watch.h"

#include <algorithm>

namespace quorate::group {

namespace {
/// Reading the signs of life more often would take their cache line from the control loop.
constexpr Nanos life_sample_interval = std::chrono::milliseconds(20);
/// A longer time between two samples means that the whole process was paused, which is not the
/// component's fault.
constexpr Nanos longest_life_sample = std::chrono::seconds(1);
/// The library cannot see that a component waits on a descriptor. So it wakes a component that has
/// been silent or behind for this long, and a component that was waiting then dispatches.
constexpr Nanos probe_after = lapse_after / 4;
}  // namespace

Nanos ComponentWatch::next_sample_at() const {
    return sampled_at_ + life_sample_interval;
}

void ComponentWatch::on_turn() {
    if (context_.now() < next_sample_at()) return;
    const Nanos step = sampled_at_ == base::long_ago
                           ? Nanos{}
                           : std::min(context_.now() - sampled_at_, longest_life_sample);
    sampled_at_ = context_.now();
    silent_for_ = mailbox_.take_sign_of_life() ? Nanos{} : silent_for_ + step;
    behind_for_ = data_.take_progress() ? Nanos{} : behind_for_ + step;
    const bool lapses = stalled_for() >= lapse_after;
    since_lapse_ = lapses ? Nanos{} : since_lapse_ + step;
    has_lapsed_ = lapses || (has_lapsed_ && !is_steady());
    const Nanos idle = std::max(silent_for_, behind_for_);
    if (context_.may_hold_lease() && idle >= probe_after && idle - step < probe_after)
        data_.probe();
}

Nanos ComponentWatch::timeout_at() const {
    const Nanos timeout = context_.options.member.component_timeout.value_or(Nanos{0});
    if (timeout == Nanos{0}) return base::never;
    // While the component is waiting for events, it does not count as silent. It could still hang
    // in its next handler, so the timeout then counts from now.
    return std::min(mailbox_.component_silent_since(), context_.now()) + timeout;
}

Nanos ComponentWatch::unexpected_silence() const {
    return context_.options.member.component_timeout ? Nanos{} : silent_for_;
}

Nanos ComponentWatch::stalled_for() const {
    return std::max(unexpected_silence(), behind_for_);
}

raft::Attention ComponentWatch::attention() const {
    // A component that has ignored the probe may be about to lapse, so its priority must not
    // attract leadership.
    if (has_lapsed_ || stalled_for() >= 2 * probe_after) return raft::Attention::lapsed;
    // The last progress must be recent, or this component may have just begun a long task. But it
    // must count for longer than a hand-over takes.
    const Nanos recent =
        std::max<Nanos>(std::chrono::seconds(1), 2 * context_.timing().election_max);
    const bool is_running = std::max(silent_for_, behind_for_) < std::min(recent, lapse_after);
    return is_running && is_steady() ? raft::Attention::attentive : raft::Attention::unknown;
}

}  // namespace quorate::group
