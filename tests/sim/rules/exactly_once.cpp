#include "tests/sim/rules/exactly_once.h"

#include <algorithm>

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

void ProposalsDecided::asked(const VoteRequest& request) {
    Proposal& proposal = proposals_[request.topic];
    if (proposal.poll && proposal.poll != request.poll) {
        broken("a proposal opens one poll",
               brief(proposal.poll) + " and " + brief(request.poll) + " have the same command");
    }
    proposal.poll = request.poll;
    proposal.proposer = request.requester;
    commands_[request.poll] = request.topic;
}

void ProposalsDecided::decided(IncarnationId in, std::uint64_t index_base, const VoteResult& result,
                               ReplicasAgree& history) {
    const auto command = commands_.find(result.poll);
    if (command == commands_.end()) return;
    Proposal& proposal = proposals_.at(command->second);
    if (proposal.decided_at) return;
    proposal.decided_in = in;
    proposal.decided_at = result.yes() ? index_base + result.index : 0;
    if (result.yes())
        history.acknowledge(in, *proposal.decided_at, proposal.proposer, command->second);
    check(proposal);
}

void ProposalsDecided::applied(IncarnationId in, const std::string& command,
                               const CommandInfo& info) {
    Proposal& proposal = proposals_[command];
    proposal.applied = info;
    proposal.applied_in = in;
    check(proposal);
}

void ProposalsDecided::check(const Proposal& proposal) {
    if (!proposal.applied || !proposal.decided_at || proposal.applied_in != proposal.decided_in)
        return;
    if (proposal.applied->index == *proposal.decided_at &&
        proposal.applied->sender == proposal.proposer)
        return;
    broken("a proposal is applied where it passes",
           "the command of " + brief(proposal.poll) + " is applied at index " +
               std::to_string(proposal.applied->index) + ", but " +
               (*proposal.decided_at == 0 ? "its poll has failed"
                                          : "passed at " + std::to_string(*proposal.decided_at)));
}

void ProposalsDecided::completed(const std::string& command, const RequestDone& done) const {
    const auto found = proposals_.find(command);
    // No member gets a vote request if the poll fails as it opens.
    if (found == proposals_.end() || !found->second.poll) return;
    const Proposal& proposal = found->second;
    if (done.poll == proposal.poll &&
        (!proposal.decided_at || (*proposal.decided_at != 0) == done.ok()))
        return;
    broken("a proposer learns its poll's outcome",
           "the request for " + brief(proposal.poll) + " names " + brief(done.poll) + " and " +
               (done.ok() ? "succeeds" : "fails: " + done.error->message));
}

namespace numbered {

namespace {

std::string_view prefix_of(std::string_view command) {
    return command.substr(0, command.find(':') + 1);
}

std::uint64_t sequence_of(std::string_view command) {
    return std::stoull(std::string(command.substr(prefix_of(command).size())));
}

}  // namespace

std::string command_of(std::string_view source, std::uint64_t sequence) {
    return 'S' + std::string(source) + ':' + std::to_string(sequence);
}

void check_next(const std::string& who, const ReplicasAgree& history, ReplicasAgree::Hash before,
                std::string_view command) {
    const auto earlier = history.commands_of(before, prefix_of(command));
    if (earlier.empty() || sequence_of(earlier.front().command) + 1 == sequence_of(command)) return;
    broken("a source's commands are consecutive", who + " applied " + std::string(command) +
                                                      " after " +
                                                      std::string(earlier.front().command));
}

void check_last(const std::string& who, const ReplicasAgree& history, ReplicasAgree::Hash state,
                std::string_view source, std::uint64_t last_sequence) {
    const auto applied = history.commands_of(state, prefix_of(command_of(source, 0)));
    const std::uint64_t last = applied.empty() ? 0 : sequence_of(applied.front().command);
    if (last == last_sequence) return;
    broken("last_sequence() matches the state",
           who + " reports " + std::to_string(last_sequence) + " for " + command_of(source, last));
}

void check_outcome(const std::string& who, const ReplicasAgree& history, ReplicasAgree::Hash state,
                   std::string_view command, const RequestDone& done) {
    const auto applied = history.commands_of(state, prefix_of(command));
    const auto same = std::ranges::find(applied, command, &ReplicasAgree::Applied::command);
    const bool is_next =
        applied.empty() || sequence_of(applied.front().command) + 1 == sequence_of(command);
    const std::string expected = same == applied.end()     ? (is_next ? "an effect" : "a refusal")
                                 : same == applied.begin() ? std::to_string(same->result)
                                                           : "";
    const std::string outcome = done.ok() ? done.data.str() : "a refusal";
    if (outcome == expected) return;
    broken("submit_once() reports what became of a command", who + " got \"" + outcome + "\" for " +
                                                                 std::string(command) +
                                                                 " instead of \"" + expected + '"');
}

}  // namespace numbered

}  // namespace quorate::sim
