#include "group/voting/armed_actions.h"

#include <utility>
#include <vector>

#include "base/ids.h"
#include "io/machine_refusals.h"

namespace quorate::group {

void ArmedActions::arm(const consensus::Action& action) {
    if (!base::is_among(context_.self, action.electorate)) return;
    const consensus::ActionTerms& terms = action.terms;
    recorder_.record_outcome(action, ActionFate::armed);
    if (is_by_former_clock(action)) {
        return miss(
            action,
            "the host rebooted, which reset the monotonic clock on which the action was scheduled");
    }
    if (clocks_.waits_for_group_time(terms)) {
        armed_.emplace(action.poll, Armed{action, true});
        return;
    }
    if (!clocks_.good_enough_for(terms))
        return miss(action, clocks_.explain_unsuitable_clock(terms));
    if (clocks_.read(terms.clock) >= terms.at || terms.at <= acted_before_) {
        return miss(action,
                    "the scheduled time had already passed when this member learned that the "
                    "action was agreed on");
    }
    armed_.emplace(action.poll, Armed{action});
    alarm_.set(
        {action.poll, action.topic.str(), terms.at, terms.tolerance, terms.clock, terms.strayed});
}

bool ArmedActions::is_by_former_clock(const consensus::Action& action) const {
    return action.terms.clock == ActionClock::monotonic &&
           opened_before_start_.contains(action.poll);
}

void ArmedActions::miss(const consensus::Action& action, const std::string& why,
                        std::optional<Nanos> lateness) {
    recorder_.record_outcome(action, ActionFate::missed, lateness, why);
    context_.log_info("missed an action: " + why);
    ++context_.measurements.values().actions.missed;
    context_.outbox.post(ActionMissed{action.poll, action.topic.str(), action.terms.at, why});
}

void ArmedActions::woke(const io::ActionWoke& woke) {
    const auto armed = armed_.extract(woke.poll);
    if (armed.empty()) return;  // the action was cancelled at the last moment
    const consensus::Action& action = armed.mapped().action;
    const Nanos lateness = woke.actual - action.terms.at;
    using Found = io::ActionWoke::Found;
    switch (woke.found) {
        case Found::in_time:
            context_.measurements.values().actions.lateness.add(lateness);
            recorder_.record_outcome(action, ActionFate::done, lateness);
            context_.outbox.post(
                ActionDue{action.poll, action.topic.str(), action.terms.at, woke.actual});
            return;
        case Found::late:
            return miss(action,
                        "this member woke up " + std::to_string(lateness.count() / 1000) +
                            " us late, which exceeds the action's tolerance",
                        lateness);
        case Found::clock_lost:
            return miss(action,
                        "the clock's error bound exceeded the action's tolerance, or was unknown, "
                        "at the scheduled time");
        case Found::no_thread:
            return miss(action, std::string("cannot start the thread that runs timed actions: ") +
                                    io::how_to_get_threads);
    }
}

bool ArmedActions::cancel_alarm(const Entry& armed) {
    return armed->second.waits_for_time || alarm_.cancel(armed->first);
}

void ArmedActions::cancel(PollId poll) {
    recorder_.record_cancellation(poll);
    const auto armed = armed_.find(poll);
    if (armed == armed_.end() || !cancel_alarm(armed)) return;
    const consensus::Action action = std::move(armed->second.action);
    armed_.erase(armed);
    context_.outbox.post(ActionCancelled{action.poll, action.topic.str(), action.terms.at});
}

void ArmedActions::disarm_all(const std::string& why) {
    for (auto next = armed_.begin(); next != armed_.end();) {
        const auto armed = next++;
        if (!cancel_alarm(armed)) continue;
        miss(armed->second.action, why);
        armed_.erase(armed);
    }
}

void ArmedActions::follow(const GroupClock& clock) {
    if (!clock.known().has_begun()) return;
    std::vector<consensus::Action> known;
    for (auto next = armed_.begin(); next != armed_.end();) {
        const auto armed = next++;
        const consensus::Action& action = armed->second.action;
        const consensus::ActionTerms& terms = action.terms;
        if (terms.clock != ActionClock::group) continue;
        if (clock.known().error_accumulated_since(terms.strayed) >= GroupClock::lost) {
            if (!cancel_alarm(armed)) continue;
            miss(action,
                 "the group clock was reset after the action was agreed on, because the leader "
                 "could not keep that clock continuous");
        } else if (armed->second.waits_for_time && !clocks_.waits_for_group_time(terms)) {
            known.push_back(action);
        } else {
            continue;
        }
        armed_.erase(armed);
    }
    for (const consensus::Action& action : known) arm(action);
}

void ArmedActions::restored(const consensus::StateMachine& machine, const std::set<PollId>& known) {
    if (clock_is_new_) {
        // A snapshot does not record which actions predate the reboot, so assume that all of them
        // do.
        for (const auto& [id, poll] : machine.open_polls()) opened_before_start_.insert(id);
        for (const auto& [id, action] : machine.actions()) opened_before_start_.insert(id);
    }
    for (const auto& [id, action] : machine.actions()) {
        if (!known.contains(id)) arm(action);
    }
    for (auto next = armed_.begin(); next != armed_.end();) {
        const auto armed = next++;
        const PollId id = armed->first;
        const consensus::Action& action = armed->second.action;
        const consensus::PollClosed* result = machine.find_result(id);
        if (result != nullptr && result->cancelled) {
            cancel(id);
        } else if (result == nullptr && !machine.actions().contains(id) &&
                   clocks_.read(action.terms.clock) < action.terms.at && cancel_alarm(armed)) {
            // The action is not due yet, but the snapshot contains neither it nor its result, so it
            // may have been cancelled.
            miss(
                action,
                "this member fell too far behind the log to know whether the action was cancelled");
            armed_.erase(armed);
        }
    }
}

void ArmedActions::report_missed(const consensus::PollClosed& closed, const Payload& topic) {
    if (!closed.action || !base::is_among(context_.self, closed.voters)) return;
    if (closed.cancelled) {
        recorder_.record_cancellation(closed.poll);
        context_.outbox.post(ActionCancelled{closed.poll, topic.str(), closed.action->at});
    } else {
        miss({closed.poll, topic, *closed.action, closed.voters},
             "the scheduled time had already passed when this member learned that the action was "
             "agreed on");
    }
}

}  // namespace quorate::group
