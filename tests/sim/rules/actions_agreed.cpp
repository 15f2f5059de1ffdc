#include "tests/sim/rules/actions_agreed.h"

#include "base/ids.h"
#include "testing/sim/sim_clock.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

std::optional<consensus::Stamp> stamp_of(const consensus::Command& command) {
    if (const auto* open = std::get_if<consensus::OpenPoll>(&command); open && open->action)
        return open->stamp;
    if (const auto* close = std::get_if<consensus::CloseAction>(&command)) return close->stamp;
    if (const auto* cancel = std::get_if<consensus::CancelAction>(&command)) return cancel->stamp;
    return std::nullopt;
}

void ActionsAgreed::appended(raft::Index at, const consensus::Command& command, Nanos truth,
                             Nanos skew) const {
    const std::optional<consensus::Stamp> stamp = stamp_of(command);
    // ActionsOnTime checks the actions that have moved from a wall clock to the group clock.
    if (stamp && stamp->strayed != Nanos{} && truth > SimClock::epoch) return;
    if (stamp && (stamp->latest < truth - skew || stamp->earliest > truth + skew)) {
        broken("the truth lies within a leader's stamp",
               "the entry at " + std::to_string(at) + " is stamped " +
                   std::to_string((truth - stamp->latest).count()) + " ns too early or " +
                   std::to_string((stamp->earliest - truth).count()) + " ns too late");
    }
}

void ActionsAgreed::agreed(MemberId member, const consensus::Action& action) {
    if (agreed_.emplace(action.poll, action).second) to_come_.insert(action.poll);
    const bool acts = base::is_among(member, action.electorate);
    if (acts) known_[{member, action.poll}].terms = action.terms;
}

void ActionsAgreed::decided(MemberId member, PollId poll) {
    const auto action = agreed_.find(poll);
    if (action == agreed_.end()) return;
    if (!base::is_among(member, action->second.electorate)) return;
    known_[{member, poll}].terms = action->second.terms;
}

void ActionsAgreed::remembers(const consensus::StateMachine& machine, Nanos truth) {
    std::erase_if(to_come_, [&](PollId poll) { return agreed_.at(poll).terms.at <= truth; });
    for (const PollId& poll : to_come_) {
        const consensus::PollClosed* result = machine.find_result(poll);
        if (result == nullptr || result->cancelled || machine.actions().contains(poll)) continue;
        broken("an agreed action is known until its moment",
               "the state at " + std::to_string(machine.applied()) + " has no " + brief(poll) +
                   " any more");
    }
}

void ActionsAgreed::woke(MemberId member, const io::AlarmSetting& setting,
                         const io::ActionWoke& woke, Nanos truth, Nanos skew) {
    const auto fail = [&](const std::string& why) {
        broken("actions are done as agreed",
               brief(member) + " wakes up for " + brief(setting.poll) + ": " + why);
    };
    const auto found = known_.find({member, setting.poll});
    if (found == known_.end() || !found->second.terms) {
        fail("nothing is agreed on, in this incarnation");
    }
    Known& known = found->second;
    if (known.told != nullptr) fail(std::string("its component was told that it is ") + known.told);
    if (std::exchange(known.acted, true)) fail("a second time");
    if (woke.found != io::ActionWoke::Found::in_time) return;
    const consensus::ActionTerms& terms = *known.terms;
    if (woke.actual < terms.at) fail("before the moment, by its own clock");
    // As far off as its clock, and as late by it.
    if (terms.origin == Nanos{} && (truth + skew < terms.at - terms.tolerance ||
                                    truth - skew > terms.at + 2 * terms.tolerance)) {
        fail("off by " + std::to_string((truth - terms.at).count()) + " ns, of " +
             std::to_string(terms.tolerance.count()));
    }
}

void ActionsAgreed::starts_again(MemberId member, bool power_was_cut, bool lost_writes) {
    for (auto& [whose, known] : known_) {
        if (whose.first != member) continue;
        known.told_before |= known.told != nullptr;
        // One that ended between the two has written nothing down.
        known.acted &= known.told != nullptr && !power_was_cut;
        if (power_was_cut || lost_writes) known.told = nullptr;
    }
}

void ActionsAgreed::comes_back(MemberId member, const consensus::StateMachine& machine,
                               const std::vector<PollId>& settled) {
    for (const PollId& poll : settled) known_[{member, poll}].told_before = true;
    for (auto& [whose, known] : known_) {
        known.told_before |= whose.first == member && !machine.actions().contains(whose.second);
    }
}

void ActionsAgreed::told(MemberId member, PollId poll, const char* what) {
    Known& known = known_[{member, poll}];
    if (known.told != nullptr) {
        broken("what became of an action is told once", brief(member) + " is told that " +
                                                            brief(poll) + " is " + what +
                                                            " after " + known.told);
    }
    known.told = what;
}

std::optional<PollId> ActionsAgreed::owed(MemberId member, Nanos truth) const {
    if (excused_.contains(member)) return std::nullopt;
    for (auto each = known_.lower_bound({member, PollId{}});
         each != known_.end() && each->first.first == member; ++each) {
        const Known& known = each->second;
        const bool over = known.terms && known.terms->at + 2 * known.terms->tolerance < truth;
        if (known.told == nullptr && !known.told_before && over) {
            return each->first.second;
        }
    }
    return std::nullopt;
}

}  // namespace quorate::sim
