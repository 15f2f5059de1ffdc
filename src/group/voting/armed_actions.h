// Schedules this member's part in the timed actions that the group has agreed on. It sets an alarm
// for each action, and reports to the component whether the action is due, missed or cancelled.
//
//   armed.arm(action);
//   armed.woke(found);            // when the alarm has fired
//   armed.cancel(poll);
//
// If an action uses the group clock and this member has not synchronised with the leader yet, the
// alarm is set as soon as it has.
//
// CLOCK_MONOTONIC restarts at boot, so an action on that clock is reported as missed if it predates
// the last reboot.
//
// This object outlives the incarnation, so an action whose alarm fires just before the incarnation
// ends is still reported.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/recycling.h"
#include "group/voting/action_clocks.h"
#include "group/voting/recent_polls.h"
#include "group/voting/settled_actions.h"
#include "io/alarm.h"

namespace quorate::group {

class ArmedActions {
public:
    ArmedActions(Context& context, ActionClocks& clocks, io::Alarm& alarm, RecentPolls& recorder,
                 io::DueActions* due_actions = nullptr)
        : context_(context),
          clocks_(clocks),
          alarm_(alarm),
          recorder_(recorder),
          due_actions_(due_actions) {}

    /// Sets the alarm for `action` if this member is in its electorate. If the action needs the
    /// group time and that is still unknown, follow() sets the alarm later. Reports the action as
    /// missed instead if:
    /// - this member's clock is unsuitable for the action, or was reset by a reboot;
    /// - the scheduled time has passed; or
    /// - the action may have run before this member's restart (see begin_recovery()).
    ///
    /// If this member was absent during the vote, on_heartbeat() reports the action as missed.
    void arm(const consensus::Action& action) {
        arm(action, context_.run > 1 && !context_.life.is_admitted());
    }
    /// Arms the actions that have been waiting, since a restart, for the wall clock to be checked
    /// against the majority time. Reports the pending actions in which this member had no vote.
    void on_heartbeat();
    void woke(const io::ActionWoke& woke);
    /// Records the outcome of each due action that the component has dispatched by now, or can no
    /// longer dispatch in time.
    void record_dispatches();
    /// Cancels the alarm and posts ActionCancelled. Posts no event if the action is not armed here,
    /// or if its alarm has already fired, in which case woke() reports it.
    void cancel(PollId poll);
    void disarm_all(const std::string& why);
    /// Cancels all alarms without reporting the actions as missed. Call it when a durable member
    /// stops, so that its next process can still perform the actions or report their outcomes.
    void suspend_all();
    /// Call when the group time becomes known or its accumulated error changes. Arms the actions
    /// that were waiting for the group time. Reports an action on the group clock as missed if a
    /// leader has reset that clock since the action was agreed on (see GroupClock::lost).
    void follow(const GroupClock& clock);
    /// Loads the state that this member stored before its restart, so that no action runs twice.
    /// The actions in `settled` are never armed again.
    ///
    /// `acted` is the time of the last performed action. Until end_recovery(), may_have_run() uses
    /// that time to detect actions that may have run but are missing from `settled`.
    void begin_recovery(Nanos acted, std::optional<std::vector<PollId>> settled,
                        bool has_rebooted = false) {
        clock_is_new_ = has_rebooted;
        acted_before_ = acted;
        recovered_at_ = context_.now();
        settled_before_ = std::move(settled);
    }
    void end_recovery() { acted_before_ = base::long_ago; }
    /// Records that `poll` may have been opened before the host's last reboot.
    void opened_before_start(PollId poll) { opened_before_start_.insert(poll); }
    /// Returns true if the action may have been scheduled on the CLOCK_MONOTONIC of an earlier
    /// boot.
    bool is_by_former_clock(const consensus::Action& action) const;
    /// Call after installing a snapshot or entering an incarnation. Arms the actions in `machine`,
    /// except those of the state `former`, which may be null. Disarms the actions that were
    /// cancelled. Reports an armed action as missed if it is not due yet and `machine` no longer
    /// shows whether it was cancelled.
    void restored(const consensus::StateMachine& machine, const consensus::StateMachine* former);
    /// Reports an agreed action that this member learns of only from a snapshot, and that is
    /// already past (ActionMissed) or cancelled (ActionCancelled). Does nothing if this member is
    /// not in the action's electorate.
    void report_missed(const consensus::PollClosed& closed, const Payload& topic);

    // ---- durable members (settled_actions.h) ----
    /// Writes the list of settled actions if it has changed. `machine` is the state at `applied`.
    void persist(const consensus::StateMachine& machine, raft::Index applied);
    /// Returns whether record_dispatches() or persist() has work.
    bool has_work() const { return !undispatched_.empty() || settled_.needs_write(); }
    void written(std::uint64_t number) { settled_.written(number); }
    void release_outcomes() { settled_.release_all(); }

private:
    struct Armed {
        consensus::Action action;
        /// True if the alarm is not set yet, because the group time or the majority time is
        /// unknown.
        bool waits_for_time = false;
        /// True if the action is almost due. persist() then stores the action as settled, so that a
        /// restart does not arm it again (see find_imminent()).
        bool is_imminent = false;
    };
    /// An action whose ActionDue was posted although no actuator has run.
    struct Undispatched {
        consensus::Action action;
        Nanos lateness{};  ///< of the alarm
    };
    using Entry = base::RecyclingMap<PollId, Armed>::iterator;

    void arm(const consensus::Action& action, bool is_stored);
    bool doubts_own_clock(const consensus::ActionTerms& terms) const;
    void miss(const consensus::Action& action, const std::string& why,
              std::optional<Nanos> lateness = {});
    void report_absences();
    void remember_missed(PollId poll);
    void post_due(consensus::Action action, const io::ActionWoke& woke);
    void record_done(const consensus::Action& action, Nanos lateness);
    void record_missed(const consensus::Action& action, const std::string& why,
                       std::optional<Nanos> lateness);
    /// Cancels the action's alarm, if it is set. Returns false if the alarm has already fired, in
    /// which case woke() will report the action.
    bool cancel_alarm(const Entry& armed);
    void disarm(Entry armed, const std::string& why);
    void report_cancelled(PollId poll, const Payload& topic, Nanos at);
    void set_imminent(Armed& armed, bool is_imminent);
    void find_imminent();
    bool was_settled(PollId poll, const consensus::ActionTerms& terms) const;
    bool may_have_run(const consensus::ActionTerms& terms) const;

    Context& context_;
    ActionClocks& clocks_;
    io::Alarm& alarm_;
    RecentPolls& recorder_;
    io::DueActions* const due_actions_;
    Nanos acted_before_ = base::long_ago;
    std::optional<std::vector<PollId>> settled_before_;
    SettledActions settled_{context_};
    Nanos next_check_ = base::never;
    Nanos recovered_at_ = base::long_ago;
    bool clock_is_new_ = false;
    std::set<PollId> opened_before_start_;
    base::RecyclingMap<PollId, Armed> armed_;
    /// The agreed actions in which this member had no vote. They wait until it has caught up with
    /// the log, which may cancel them, and until it knows whether their time has passed.
    base::RecyclingMap<PollId, consensus::Action> agreed_in_absence_;
    base::RecyclingVector<Undispatched> undispatched_;
};

}  // namespace quorate::group
