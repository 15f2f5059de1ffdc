// Invariants of timed actions, as a component without an actuator sees them:
// - It dispatches an ActionDue only within the action's tolerance.
// - If it had no vote in a pending action, it gets ActionMissed soon after it has joined.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "io/alarm.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class ActionsAsDispatched {
public:
    /// The alarm has fired `lateness` after the scheduled time, at `now` (Moment::elapsed).
    void woke(Life life, const io::AlarmSetting& setting, Nanos lateness, Nanos now) {
        deadlines_[{life, setting.poll}] = now - lateness + setting.tolerance;
    }
    void dispatched_as_due(Life life, PollId poll, Nanos now) {
        const auto deadline = deadlines_.extract({life, poll});
        if (!deadline || now <= deadline.mapped()) return;
        broken("a handler acts within the tolerance",
               "life " + std::to_string(life) + " dispatches " + brief(poll) + " " +
                   seconds(now - deadline.mapped()) + " s beyond it");
    }

    /// The process needs no further event about this action.
    void settled(Life life, PollId poll) { settled_.emplace(life, poll); }
    /// Call after each loop iteration, for each action in which the member had no vote.
    /// `can_report` is true if it has joined, and its clock and disk work. `now` is monotonic.
    void had_no_vote(Life life, PollId poll, bool can_report, Nanos now, Nanos patience) {
        if (!can_report || settled_.contains({life, poll}))
            return (void)unreported_since_.erase({life, poll});
        if (now <= unreported_since_.try_emplace({life, poll}, now).first->second + patience)
            return;
        broken("an absent member learns of a pending action",
               "life " + std::to_string(life) + " has no ActionMissed for " + brief(poll));
    }

private:
    using Key = std::pair<Life, PollId>;
    std::map<Key, Nanos> deadlines_;
    std::map<Key, Nanos> unreported_since_;
    std::set<Key> settled_;
};

}  // namespace quorate::sim
