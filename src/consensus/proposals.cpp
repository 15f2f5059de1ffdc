// Proposals: polls whose topic is a command for a user state machine (docs/internals/polls.md,
// Proposals). The entry that decides a poll with yes also stores its command. That entry is always
// a single vote, so no two commands get the same index.
#include <algorithm>
#include <string>
#include <utility>

#include "consensus/state_machine.h"

namespace quorate::consensus {

namespace {

/// Returns the end of an error message, which names the first voters that did not vote.
std::string describe_undecided(const StateMachine& state, const PollClosed& result) {
    constexpr std::size_t max_names = 16;
    std::vector<std::string> names;
    state.name_undecided(result, names);
    std::string text;
    for (std::size_t i = 0; i < std::min(names.size(), max_names); ++i)
        text.append(i == 0 ? "; no vote from " : ", ").append(names[i]);
    if (names.size() > max_names)
        text += " and " + std::to_string(names.size() - max_names) + " more";
    return text;
}

/// Returns the effect that reports `result` to the proposer.
CommandStored report_of_proposal(const StateMachine& state, MemberId proposer,
                                 std::uint64_t request, const std::string& machine,
                                 const PollClosed& result) {
    CommandStored report{proposer, request, result.index, Payload(machine), {}, result.poll};
    if (result.outcome == Outcome::yes) return report;
    report.error = Error{
        ErrorCode::refused,
        "the proposal for state machine \"" + machine + "\" was not applied, because its poll " +
            (result.outcome == Outcome::timeout ? "timed out" : "closed with no") + " (" +
            std::to_string(result.yes_votes) + " yes and " + std::to_string(result.no_votes) +
            " no of " + std::to_string(result.electorate) + " members, and " +
            std::to_string(result.absent) + " absent)" + describe_undecided(state, result)};
    return report;
}

}  // namespace

void StateMachine::take_proposal(std::uint64_t index, OpenPoll& command, Effects& effects) {
    const MemberId proposer = command.requester;
    const ProposalTerms& terms = *command.proposal;
    if (level_ < level_of_exactly_once) {
        effects.push_back(
            PollRejected{command.poll, proposer, command.request, above_level("propose()")});
        return;
    }
    if (find_member(proposer) == nullptr) {
        // The effect names no requester, because an earlier attempt may have opened the poll.
        effects.push_back(PollRejected{command.poll, {}, 0, *find_problem_in(command)});
        return;
    }
    // The group forgets old results, so the poll's id alone could not prevent a second poll.
    if (auto repeated =
            record_request(index, proposer, {command.request, terms.settled_below, terms.again})) {
        if (const PollClosed* result = find_result(command.poll))
            effects.push_back(
                report_of_proposal(*this, proposer, command.request, terms.machine, *result));
        repeated->poll = command.poll;
        effects.push_back(std::move(*repeated));
        return;
    }
    const Result<CommandVersions> versions = user_machines_.check_proposal(terms.machine, proposer);
    std::optional<Error> problem = versions ? find_problem_in(command) : versions.error();
    if (problem) {
        seen_requests_.was_refused(proposer, command.request);
        effects.push_back(
            PollRejected{command.poll, proposer, command.request, std::move(*problem)});
        return;
    }
    open_poll(
        index, command,
        Proposal{terms.machine, command.request, terms.timestamp_ns, *versions, terms.provisional},
        effects);
}

CommandStored StateMachine::decide_proposal(const Poll& poll, const PollClosed& result) {
    const Proposal& proposal = *poll.proposal;
    if (result.outcome == Outcome::yes) {
        // A process that is gone cannot waive its command, so an exception from apply() would stop
        // the machine for good.
        const MemberRecord* const proposer = find_member(poll.requester);
        const bool is_orphaned =
            proposer == nullptr || proposer->run > proposal.request >> SeenRequests::run_shift;
        user_machines_.add_decided(result.index, poll.requester, proposal, poll.topic.view(),
                                   is_orphaned, poll.opened_at);
    }
    return report_of_proposal(*this, poll.requester, proposal.request, proposal.machine, result);
}

void StateMachine::close_proposals_for(std::uint64_t index, std::string_view machine,
                                       Effects& effects) {
    for (auto next = polls_.begin(); next != polls_.end();) {
        const Poll& poll = (next++)->second;
        if (poll.proposal && poll.proposal->machine == machine)
            close_poll(index, poll, Outcome::no, effects);
    }
}

}  // namespace quorate::consensus
