#include "standby/phase.h"

#include <algorithm>

namespace quorate::standby {

Phase standby_phase(const GroupStatus& status, const GroupSpec& spec, Duration uptime,
                    bool awaits_orders) {
    const auto self = std::ranges::find(status.members, status.id, &MemberInfo::id);
    if (!status.quorum || self == status.members.end()) return Phase::no_quorum;
    if (awaits_orders) return Phase::awaiting_orders;
    // A transfer requires a seat, and the end of the member's startup wait, which the leader learns
    // with a heartbeat's response.
    const bool awaits_seat =
        !self->voter && status.state != State::standby && status.size <= spec.max_voters;
    const Timing timing = status.timing.value_or(spec.timing);
    const bool is_new = uptime < timing.election_min + 2 * timing.heartbeat;
    return awaits_seat || is_new ? Phase::joining : Phase::idle;
}

std::string_view reason_to_wait(Phase phase) {
    switch (phase) {
        case Phase::no_quorum:
            return "the member has no quorum";
        case Phase::awaiting_orders:
            return "the group is new: waiting for maintenance orders";
        case Phase::joining:
            return "the member is joining";
        default:
            return {};
    }
}

}  // namespace quorate::standby
