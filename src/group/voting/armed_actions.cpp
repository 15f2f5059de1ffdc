#include "group/voting/armed_actions.h"

#include <algorithm>
#include <utility>

#include "base/ids.h"
#include "group/voting/poll_audit_log.h"
#include "io/due_actions.h"
#include "io/machine_refusals.h"

namespace quorate::group {

/// Returns true if the action was missed, performed or about to be performed before a restart.
bool ArmedActions::was_settled(PollId poll, const consensus::ActionTerms& terms) const {
    if (settled_before_) return std::ranges::find(*settled_before_, poll) != settled_before_->end();
    // The directory holds no list of settled actions, only the time of the last performed action
    // (`acted_before_`). Assume that every action scheduled up to that time is settled.
    //
    // The group clock is an exception. It may have restarted at zero, so an action scheduled long
    // before `acted_before_` may be new. On that clock, an action counts as settled only if it
    // could be the last performed one: `acted_before_` lies in [at, at + tolerance].
    return terms.at <= acted_before_ &&
           (terms.clock != ActionClock::group || acted_before_ <= terms.at + terms.tolerance);
}

/// Returns true if the action may have run before the restart, judging by its scheduled time. An
/// action scheduled after `acted_before_`, the time of the last performed action, has not run.
bool ArmedActions::may_have_run(const consensus::ActionTerms& terms) const {
    // An action scheduled more than its tolerance before `acted_before_` is either old, or new on a
    // clock that was set back. If there is a list of settled actions, was_settled() has filtered
    // out the old ones, so treat the action as new. Treat it as old if there is no list, or if its
    // clock is monotonic and so cannot be set back.
    const bool covers_earlier = !settled_before_ || terms.clock == ActionClock::monotonic;
    return terms.at <= acted_before_ &&
           (covers_earlier || acted_before_ <= terms.at + terms.tolerance);
}

/// Returns true if the action's time has passed by this member's wall clock, but that clock cannot
/// be trusted yet. The member has just restarted, so its host may have booted with a wrong clock,
/// and the check against the majority time is still pending.
bool ArmedActions::doubts_own_clock(const consensus::ActionTerms& terms) const {
    constexpr Nanos longest_comparison = std::chrono::seconds(5);
    return clocks_.is_comparison_pending() && context_.now() < recovered_at_ + longest_comparison &&
           clocks_.read_for(terms) >= terms.at &&
           (context_.options.member.clock_error || !clocks_.good_enough_for(terms));
}

void ArmedActions::on_heartbeat() {
    for (auto next = armed_.begin(); next != armed_.end();) {
        const auto armed = next++;
        const consensus::ActionTerms& terms = armed->second.action.terms;
        if (armed->second.waits_for_time && terms.clock != ActionClock::group &&
            !doubts_own_clock(terms))
            arm(armed_.extract(armed).mapped().action, true);
    }
    report_absences();
}

void ArmedActions::report_absences() {
    if (!context_.life.is_joined() || (context_.run > 0 && !context_.life.is_admitted())) return;
    std::erase_if(agreed_in_absence_, [this](const auto& entry) {
        const auto& [poll, action] = entry;
        if (clocks_.waits_for_measurement(action.terms) || doubts_own_clock(action.terms))
            return false;
        const auto& missed = context_.options.retained->missed_actions;
        if (clocks_.read_for(action.terms) < action.terms.at && !is_by_former_clock(action) &&
            !armed_.contains(poll) && std::ranges::find(missed, poll) == missed.end())
            miss(action, "this member was absent when the group voted on the action");
        return true;
    });
}

void ArmedActions::remember_missed(PollId poll) {
    constexpr std::size_t kept = consensus::StateMachine::max_actions;
    std::vector<PollId>& missed = context_.options.retained->missed_actions;
    if (missed.size() == 2 * kept) missed.erase(missed.begin(), missed.begin() + kept);
    missed.push_back(poll);
}

/// Sets the alarm for `action`, defers it until the time is known, or reports the action as missed.
/// `is_stored` is true for an action that a restarted member finds in the log or snapshot before
/// the group has readmitted the member.
void ArmedActions::arm(const consensus::Action& action, bool is_stored) {
    clocks_.wall().note_action(context_.now());
    const consensus::ActionTerms& terms = action.terms;
    if (!base::is_among(context_.self, action.electorate)) {
        const MemberOptions& member = context_.options.member;
        if (member.role != Role::witness && !member.tie_breaker && !was_settled(action.poll, terms))
            agreed_in_absence_.emplace(action.poll, action);
        return;
    }
    if (was_settled(action.poll, terms)) {
        return PollAuditLog(context_).action(
            action.poll, "not arming the", action.topic,
            " again: it had its outcome, or was about to run, before the restart");
    }
    recorder_.record_outcome(action, ActionFate::armed);
    if (is_by_former_clock(action)) {
        return miss(
            action,
            "the host rebooted, which reset the monotonic clock on which the action was scheduled");
    }
    // After a restart, an inaccurate wall clock is no reason to report a stored action as missed.
    // The host may have just booted, and its time service may correct the clock before the action
    // is due.
    const bool may_recover =
        is_stored && clocks_.is_own_wall_clock(terms.clock) && !may_have_run(terms);
    if (clocks_.waits_for_group_time(terms) || (may_recover && doubts_own_clock(terms))) {
        armed_.emplace(action.poll, Armed{action, true});
        return;
    }
    // Arm the action even if the clock's error is still being measured, because the alarm checks
    // the error again when the action is due.
    if (!may_recover && !clocks_.good_enough_for(terms) && !clocks_.waits_for_measurement(terms))
        return miss(action, clocks_.explain_unsuitable_clock(terms));
    if (clocks_.read_for(terms) >= terms.at || may_have_run(terms)) {
        return miss(action,
                    "the scheduled time had already passed when this member learned that the "
                    "action was agreed on");
    }
    armed_.emplace(action.poll, Armed{action});
    if (settled_.is_durable()) context_.timers.arm(Timer::actions, next_check_ = context_.now());
    alarm_.set({action.poll, action.topic.str(), terms.at, terms.tolerance, terms.clock,
                terms.strayed, terms.is_relative, terms.origin});
}

bool ArmedActions::is_by_former_clock(const consensus::Action& action) const {
    return action.terms.clock == ActionClock::monotonic &&
           opened_before_start_.contains(action.poll);
}

void ArmedActions::record_done(const consensus::Action& action, Nanos lateness) {
    context_.measurements.values().actions.lateness.add(lateness);
    recorder_.record_outcome(action, ActionFate::done, lateness);
    PollAuditLog(context_).performed(action, lateness);
}

void ArmedActions::record_missed(const consensus::Action& action, const std::string& why,
                                 std::optional<Nanos> lateness) {
    recorder_.record_outcome(action, ActionFate::missed, lateness, why);
    PollAuditLog(context_).action(action.poll, "missed the", action.topic, ": " + why);
    ++context_.measurements.values().actions.missed;
}

void ArmedActions::miss(const consensus::Action& action, const std::string& why,
                        std::optional<Nanos> lateness) {
    record_missed(action, why, lateness);
    remember_missed(action.poll);
    settled_.report(ActionMissed{action.poll, action.topic.str(), action.terms.shown_at(), why});
}

void ArmedActions::report_cancelled(PollId poll, const Payload& topic, Nanos at) {
    PollAuditLog(context_).action(poll, "disarmed the cancelled", topic);
    settled_.report(ActionCancelled{poll, topic.str(), at});
}

void ArmedActions::post_due(consensus::Action action, const io::ActionWoke& woke) {
    const Nanos lateness = woke.actual - action.terms.at;
    ActionDue due{action.poll, action.topic.str(), action.terms.shown_at(),
                  woke.actual + action.terms.origin, action.terms.tolerance};
    if (!woke.window || due_actions_ == nullptr) {
        record_done(action, lateness);
        return context_.outbox.post(std::move(due));
    }
    due_actions_->add(action.poll, *woke.window);
    const std::uint64_t lost_before = context_.outbox.lost();
    context_.outbox.post(std::move(due));
    if (context_.outbox.lost() == lost_before)
        return undispatched_.push_back({std::move(action), lateness});
    due_actions_->remove(action.poll);
    record_missed(action, "the component's event queue was full", lateness);
}

void ArmedActions::record_dispatches() {
    std::erase_if(undispatched_, [this](const Undispatched& each) {
        const auto outcome = due_actions_->settle(each.action.poll, context_.time.elapsed);
        if (outcome == io::DueActions::Outcome::in_time) record_done(each.action, each.lateness);
        if (outcome == io::DueActions::Outcome::late) {
            record_missed(each.action,
                          "the component did not dispatch the action within its tolerance",
                          each.lateness);
        }
        return outcome.has_value();
    });
}

void ArmedActions::woke(const io::ActionWoke& woke) {
    auto armed = armed_.extract(woke.poll);
    if (armed.empty()) return;  // the action was cancelled at the last moment
    const consensus::Action& action = armed.mapped().action;
    const Nanos lateness = woke.actual - action.terms.at;
    using Found = io::ActionWoke::Found;
    switch (woke.found) {
        case Found::in_time:
            if (!armed.mapped().is_imminent) settled_.changed();
            return post_due(std::move(armed.mapped().action), woke);
        case Found::late:
            return miss(action,
                        "this member woke up " + std::to_string(lateness.count() / 1000) +
                            " us late, which with its clock error exceeds the action's tolerance",
                        lateness);
        case Found::clock_lost:
            return miss(
                action,
                clocks_.explain_deviation(action.terms)
                    .value_or(
                        "the clock's error bound exceeded the action's tolerance, or was unknown, "
                        "at the scheduled time"));
        case Found::no_thread:
            return miss(action, std::string("cannot start the thread that runs timed actions: ") +
                                    io::how_to_get_threads);
    }
}

bool ArmedActions::cancel_alarm(const Entry& armed) {
    const bool cancelled = armed->second.waits_for_time || alarm_.cancel(armed->first);
    set_imminent(armed->second, !cancelled);
    return cancelled;
}

void ArmedActions::cancel(PollId poll) {
    recorder_.record_cancellation(poll);
    agreed_in_absence_.erase(poll);
    const auto armed = armed_.find(poll);
    if (armed == armed_.end() || !cancel_alarm(armed)) return;
    const consensus::Action action = std::move(armed_.extract(armed).mapped().action);
    report_cancelled(action.poll, action.topic, action.terms.shown_at());
}

/// Reports the action as missed and forgets it, unless its alarm has already fired.
void ArmedActions::disarm(Entry armed, const std::string& why) {
    if (cancel_alarm(armed)) miss(armed_.extract(armed).mapped().action, why);
}

void ArmedActions::disarm_all(const std::string& why) {
    agreed_in_absence_.clear();
    for (auto next = armed_.begin(); next != armed_.end();) disarm(next++, why);
}

void ArmedActions::suspend_all() {
    for (auto armed = armed_.begin(); armed != armed_.end(); ++armed) {
        if (!cancel_alarm(armed)) continue;
        PollAuditLog(context_).action(armed->first, "the", armed->second.action.topic,
                                      " stays pending until this member restarts");
    }
    next_check_ = base::never;
}

void ArmedActions::set_imminent(Armed& armed, bool is_imminent) {
    if (std::exchange(armed.is_imminent, is_imminent) != is_imminent) settled_.changed();
}

/// Marks the actions that are almost due, so that they are stored as settled (never to be armed
/// again) before they run. Without that record, a member that crashes right after an action would
/// report it as missed after the restart. The record is written early because an action cannot wait
/// for the disk when it is due.
void ArmedActions::find_imminent() {
    const Nanos write_ahead = settled_.write_ahead();
    // Check at least this often, because a step of the clock can make an action due sooner.
    constexpr Nanos recheck_after = std::chrono::milliseconds(100);
    constexpr Nanos shortest_wait = std::chrono::milliseconds(1);
    next_check_ = base::never;
    for (auto& [poll, armed] : armed_) {
        if (armed.waits_for_time || armed.is_imminent) continue;
        const consensus::ActionTerms& terms = armed.action.terms;
        const Nanos left = terms.at - write_ahead - clocks_.read_for(terms);
        set_imminent(armed, left < shortest_wait);
        if (armed.is_imminent) continue;
        next_check_ = std::min(next_check_, context_.now() + std::min(left, recheck_after));
    }
}

void ArmedActions::persist(const consensus::StateMachine& machine, raft::Index applied) {
    if (context_.now() >= next_check_) find_imminent();
    context_.timers.arm(Timer::actions, next_check_);
    if (!settled_.needs_write()) return;
    std::vector<PollId> settled;
    for (const auto& [poll, action] : machine.actions()) {
        if (agreed_in_absence_.contains(poll)) continue;
        const auto armed = armed_.find(poll);
        if (armed == armed_.end() || armed->second.is_imminent) settled.push_back(poll);
    }
    settled_.write(applied, std::move(settled));
}

void ArmedActions::follow(const GroupClock& clock) {
    if (!clock.known().has_begun()) return;
    for (auto next = armed_.begin(); next != armed_.end();) {
        const auto armed = next++;
        const consensus::ActionTerms& terms = armed->second.action.terms;
        if (terms.clock != ActionClock::group) continue;
        if (clock.known().error_accumulated_since(terms.strayed) >= GroupClock::lost) {
            disarm(armed,
                   "the group clock was reset after the action was agreed on, because the leader "
                   "could not keep that clock continuous");
        } else if (armed->second.waits_for_time && !clocks_.waits_for_group_time(terms)) {
            arm(armed_.extract(armed).mapped().action);
        }
    }
}

void ArmedActions::restored(const consensus::StateMachine& machine,
                            const consensus::StateMachine* former) {
    if (clock_is_new_) {
        // A snapshot does not record which actions predate the reboot, so assume that all of them
        // do.
        for (const auto& [id, poll] : machine.open_polls()) opened_before_start_.insert(id);
        for (const auto& [id, action] : machine.actions()) opened_before_start_.insert(id);
    }
    for (const auto& [id, action] : machine.actions()) {
        if (former == nullptr || !former->actions().contains(id)) arm(action);
    }
    std::erase_if(agreed_in_absence_,
                  [&](const auto& each) { return !machine.actions().contains(each.first); });
    for (auto next = armed_.begin(); next != armed_.end();) {
        const auto armed = next++;
        const PollId id = armed->first;
        const consensus::Action& action = armed->second.action;
        const consensus::PollClosed* result = machine.find_result(id);
        if (result != nullptr && result->cancelled) {
            cancel(id);
        } else if (result == nullptr && !machine.actions().contains(id) &&
                   clocks_.read_for(action.terms) < action.terms.at) {
            // The action is not due yet, but the snapshot contains neither it nor its result, so it
            // may have been cancelled.
            disarm(
                armed,
                "this member fell too far behind the log to know whether the action was cancelled");
        }
    }
}

void ArmedActions::report_missed(const consensus::PollClosed& closed, const Payload& topic) {
    if (!closed.action || !base::is_among(context_.self, closed.voters)) return;
    if (was_settled(closed.poll, *closed.action)) return;
    if (closed.cancelled) {
        recorder_.record_cancellation(closed.poll);
        report_cancelled(closed.poll, topic, closed.action->shown_at());
    } else {
        miss({closed.poll, topic, *closed.action, closed.voters},
             "the scheduled time had already passed when this member learned that the action was "
             "agreed on");
    }
}

}  // namespace quorate::group
