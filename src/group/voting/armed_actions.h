// What this member is to do at a moment that the group has agreed on: the alarm is set, and what
// came of it is told (rule 9).
//
//   armed.arm(action);
//   armed.woke(found);            // the alarm
//   armed.call_off(poll);
//
// By the group's own clock: a member that has just started doesn't know the time yet. What it is to
// do waits until it does.
//
// By CLOCK_MONOTONIC: that begins anew with the machine. What was agreed on before is missed.
//
// Outlives the incarnation: whatever has woken up by then is still told.
#pragma once

#include <set>
#include <string>

#include "base/recycling.h"
#include "consensus/state_machine.h"
#include "group/core/context.h"
#include "group/voting/action_clocks.h"
#include "group/voting/poll_recorder.h"
#include "io/alarm.h"
#include "io/mailbox.h"

namespace quorate::group {

class ArmedActions {
public:
    ArmedActions(Context& context, const ActionClocks& clocks, io::Alarm& alarm,
                 PollRecorder& recorder)
        : context_(context), clocks_(clocks), alarm_(alarm), recorder_(recorder) {}

    /// Told as missed at once where this member can't do it, or not any more.
    void arm(const consensus::Action& action);
    void woke(const io::ActionWoke& woke);
    /// Nothing is told if it was not armed here, or has woken up already: then that is told.
    void call_off(PollId poll);
    void disarm_all(const std::string& why);
    /// This member has come to know the group's time, or that it has strayed. Where nobody could go
    /// on with the timeline on which an action was agreed, its moment never comes.
    void follow(const GroupClock& clock);
    /// In a former run this member has acted at that moment: of what was agreed on by then, nothing
    /// up to it is done again, whatever a clock says that was set back since.
    void acted_before(Nanos moment) { acted_before_ = moment; }
    /// The machine was started anew since the former run.
    void machine_started_anew() { clock_is_new_ = true; }
    /// A poll was opened before that.
    void opened_before_start(PollId poll) { opened_before_start_.insert(poll); }
    /// Whether the action's moment is by a clock that the machine's start has ended.
    bool is_by_former_clock(const consensus::Action& action) const;
    /// After a state instead of entries: what was agreed on meanwhile, and what was called off.
    /// `known`: the actions that this member had been told of.
    void restored(const consensus::StateMachine& machine, const std::set<PollId>& known);
    /// One that was agreed on, and is over or called off, in a state that was given.
    void tell_missed(const consensus::PollClosed& closed, const Payload& topic);

private:
    struct Armed {
        consensus::Action action;
        bool waits_for_time = false;  ///< the alarm is not set yet
    };
    using Entry = base::RecyclingMap<PollId, Armed>::iterator;

    void miss(const consensus::Action& action, const std::string& why,
              std::optional<Nanos> lateness = {});
    /// False: it has woken up, and that will be told.
    bool is_taken_back(const Entry& armed);

    Context& context_;
    const ActionClocks& clocks_;
    io::Alarm& alarm_;
    PollRecorder& recorder_;
    Nanos acted_before_ = base::long_ago;
    bool clock_is_new_ = false;
    std::set<PollId> opened_before_start_;
    base::RecyclingMap<PollId, Armed> armed_;
};

}  // namespace quorate::group
