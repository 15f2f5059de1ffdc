// Determines which group clock an action's time refers to, in a group with members of version
// 0.1.0.
//
// A leader of that version may restart the clock, and then closes an action's poll with its own
// accumulated error (GroupTime::strayed) instead of the requester's. The action would run late by
// the group's uptime. The replicated state must stay identical to that leader's, so each member
// corrects only the copy that it arms.
#pragma once

#include <map>

#include "consensus/state_machine.h"
#include "group/voting/group_clock.h"

namespace quorate::group {

class RequestClocks {
public:
    /// Records this member's current estimate of the group clock.
    void follow(const GroupTime& known, const Moment& now) {
        if (known.error == base::never) return;
        if (known.error_accumulated_since(current_.strayed) >= GroupClock::lost) {
            former_ = current_;
            changed_at_ = now.monotonic;
        }
        current_ = known;
    }

    /// Infers the clock of a requester of version 0.1.0, which states none. Just after a restart of
    /// the clock, a time that is still ahead on the former clock was presumably read from it.
    void opened(const consensus::Poll& poll, const consensus::StateMachine& machine,
                const Moment& now) {
        if (!poll.action || poll.action->clock != ActionClock::group) return;
        std::erase_if(inferred_, [&](const auto& each) { return !machine.find_poll(each.first); });
        if (poll.action->strayed != Nanos{0}) return;
        constexpr Nanos longest_request = std::chrono::seconds(1);
        const bool is_stale = former_.has_begun() && former_.offset > current_.offset &&
                              now.monotonic < changed_at_ + longest_request &&
                              poll.action->at > former_.read(now.raw);
        inferred_[poll.id] = is_stale ? former_.strayed : current_.strayed;
    }

    /// Returns `action` with its requester's accumulated error, if that is known.
    consensus::Action as_requested(consensus::Action action,
                                   const consensus::StateMachine& machine) const {
        const consensus::PollClosed* result = machine.find_result(action.poll);
        const auto inferred = inferred_.find(action.poll);
        if (result != nullptr && result->action && result->action->strayed != Nanos{0}) {
            action.terms.strayed = result->action->strayed;
        } else if (inferred != inferred_.end() && inferred->second != Nanos{0}) {
            action.terms.strayed = inferred->second;
        }
        return action;
    }

private:
    GroupTime current_;
    GroupTime former_;  ///< The estimate before the clock's last restart or jump.
    Nanos changed_at_ = base::long_ago;
    std::map<PollId, Nanos> inferred_;
};

}  // namespace quorate::group
