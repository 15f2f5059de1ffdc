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
/// been silent for this long, and a component that was waiting then dispatches.
constexpr Nanos probe_after = hung_after / 4;
}  // namespace

void ComponentWatch::on_turn() {
    if (context_.now() < sampled_at_ + life_sample_interval) return;
    const Nanos step = sampled_at_ == base::long_ago
                           ? Nanos{}
                           : std::min(context_.now() - sampled_at_, longest_life_sample);
    sampled_at_ = context_.now();
    silent_for_ += step;
    if (mailbox_.take_sign_of_life()) {
        alive_for_ = silent_for_ < hung_after ? alive_for_ + silent_for_ : Nanos{};
        silent_for_ = {};
    }
    has_lapsed_ = is_silent() || (has_lapsed_ && alive_for_ < hung_after);
    if (context_.may_hold_lease() && silent_for_ >= probe_after && silent_for_ - step < probe_after)
        mailbox_.wake_component();
}

Nanos ComponentWatch::timeout_at() const {
    const Nanos timeout = context_.options.member.component_timeout.value_or(Nanos{0});
    if (timeout == Nanos{0}) return base::never;
    // While the component is waiting for events, it does not count as silent. It could still hang
    // in its next handler, so the timeout then counts from now.
    return std::min(mailbox_.component_silent_since(), context_.now()) + timeout;
}

bool ComponentWatch::is_silent() const {
    return !context_.options.member.component_timeout && silent_for_ >= hung_after;
}

raft::Attention ComponentWatch::attention() const {
    // A component that has ignored the probe may be about to count as silent, so its priority must
    // not attract leadership.
    const bool ignores_probe =
        !context_.options.member.component_timeout && silent_for_ >= 2 * probe_after;
    if (has_lapsed_ || ignores_probe) return raft::Attention::lapsed;
    // The last sign of life must be recent, because this component may have begun the same long
    // task as the leader's a little later. But it must count for longer than a hand-over takes.
    const Nanos recent =
        std::max<Nanos>(std::chrono::seconds(1), 2 * context_.timing().election_max);
    return alive_for_ >= hung_after && silent_for_ < std::min(recent, hung_after)
               ? raft::Attention::attentive
               : raft::Attention::unknown;
}

}  // namespace quorate::group
