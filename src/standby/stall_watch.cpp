#include "standby/stall_watch.h"

#include <algorithm>
#include <utility>

namespace quorate::standby {

namespace {

/// Returns the shortest gap that may end an activation. `quorate run` can stop its program when
/// little more than a third of the lease has passed, and a gap of one heartbeat is normal.
Duration shortest_stall(const Timing& timing) {
    return std::clamp(2 * timing.heartbeat, timing.election_min / 3, timing.election_min);
}

}  // namespace

void StallWatch::update(Duration now, const GroupStatus& status, const Switchovers& history) {
    const Duration gap = now - led_at_.value_or(now);
    led_at_ = status.quorum && status.leader ? std::optional(now) : std::nullopt;
    if (stall_ && now >= stall_->harmless_at) stall_.reset();
    const bool has_cause = stall_ && stall_->harmless_at == Duration::max();
    if (!has_cause && !history.empty() && status.timing && gap >= shortest_stall(*status.timing)) {
        stall_ =
            Stall{history.back().token, history.back().time_ms,
                  std::max(gap, stall_ ? stall_->length : gap), now + status.timing->election_max};
    }
    if (std::exchange(has_new_ending_, false) && stall_) stall_->harmless_at = Duration::max();
}

std::optional<Switchovers> StallWatch::correct(const Switchovers& history,
                                               const std::string& name) {
    if (!stall_) return std::nullopt;
    auto entry = std::ranges::find_if(history, [this](const Switchover& each) {
        return each.token == stall_->token && each.time_ms == stall_->time_ms;
    });
    if (entry != history.end()) {
        ++entry;
        if (entry == history.end()) return std::nullopt;
    }
    // The stall of a standby can only interrupt another member's activation, by costing the quorum.
    if (entry == history.end() || entry->cause != Cause::partition ||
        (entry->from != name && entry->from != entry->to)) {
        stall_.reset();
        return std::nullopt;
    }
    Switchovers corrected = history;
    Switchover& stalled = corrected[static_cast<std::size_t>(entry - history.begin())];
    stalled.cause = Cause::hang;
    stalled.detail = "the process or machine of " + name + " stalled for " +
                     std::to_string(stall_->length / std::chrono::milliseconds(1)) + " ms";
    return corrected;
}

}  // namespace quorate::standby
