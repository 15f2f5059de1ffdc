// Applies the log commands that change the group's heartbeat interval and timeouts
// (docs/internals/leases.md, Retiming).
#include <limits>

#include "consensus/state_machine.h"

namespace quorate::consensus {

base::Nanos StateMachine::longest_lease() const {
    return retiming_ ? retiming_->former_lease : spec().timing.election_min;
}

void StateMachine::take(std::uint64_t index, const Retime& command, Effects& effects) {
    if (find_member(command.requester) == nullptr) return;
    const bool twice = retiming_ && retiming_->requester == command.requester &&
                       retiming_->request == command.request;
    if (twice) return;  // a duplicate proposal
    GroupSpec wanted = spec();
    wanted.timing = command.timing;
    std::optional<Error> problem =
        level_ < level_of_retiming ? above_level("a change of the timing") : find_problem(wanted);
    if (problem) {
        effects.push_back(Retimed{command.requester, command.request, std::move(problem)});
        return;
    }
    const bool same = wanted == spec();
    // If a pending change already set this timing, keep that change's log index. A new index would
    // restart the wait for the former timing's leases to expire.
    const Retiming next{command.requester, command.request,
                        same && retiming_ ? retiming_->since : index, longest_lease()};
    if (retiming_) {
        effects.push_back(
            Retimed{retiming_->requester, retiming_->request,
                    same ? Error{ErrorCode::unknown_outcome,
                                 "superseded by a later request for the same timing: the outcome "
                                 "is reported to that request"}
                         : Error{ErrorCode::too_late,
                                 "superseded by a later request for a different timing"}});
        retiming_.reset();
    }
    if (next.former_lease > command.timing.election_min) retiming_ = next;
    if (!same) {
        founding_.spec = wanted;
        if (founding_.retimings < std::numeric_limits<std::uint32_t>::max()) ++founding_.retimings;
        effects.push_back(TimingChanged{});
    }
    if (!retiming_) effects.push_back(Retimed{command.requester, command.request});
}

void StateMachine::take(std::uint64_t, const FinishRetime& command, Effects& effects) {
    if (!retiming_ || retiming_->since != command.since) return;
    effects.push_back(TimingChanged{});
    effects.push_back(Retimed{retiming_->requester, retiming_->request});
    retiming_.reset();
}

}  // namespace quorate::consensus
