// Determines whether an action was requested before or after a restart of the group clock. This is
// needed only in a group with members of version 0.1.0.
//
// A new leader that does not know the group time restarts the clock at zero, so an action scheduled
// on the old clock would run late. Members normally detect this from the clock's accumulated error
// (GroupTime::strayed), which jumps when the clock restarts. Each action records the accumulated
// error at the time of its request, for comparison with the current one. But a leader of version
// 0.1.0 overwrites the recorded value with the current one, which hides the restart.
//
// RequestClocks recovers the requester's value from the poll's result, or guesses the value if the
// requester sent none. Only the locally scheduled copy of the action is corrected, because the
// replicated state must stay identical to the leader's.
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

    /// Guesses which accumulated error (GroupTime::strayed) the requester of `poll`'s action saw,
    /// and stores the guess for as_requested(). Call when `poll` opens. Only a requester that runs
    /// Quorate 0.1.0 omits the value and so needs a guess.
    ///
    /// The guess is normally the current value. It is the value from before the clock's last jump
    /// if the requester probably used the old clock, that is, if both of these hold:
    /// - The clock was set back within the last second.
    /// - By the old clock, the action's scheduled time is still in the future.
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

    /// Returns `action` with the requester's `terms.strayed` restored, in case a leader of version
    /// 0.1.0 overwrote it. The value comes from the poll's result, or else from the guess made by
    /// opened(). If neither has a value, returns `action` unchanged.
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
