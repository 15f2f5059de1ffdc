#include "consensus/state_fields.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace quorate::consensus {

namespace {

using VoterBallot = std::pair<MemberId, Poll::Ballot>;

void describe(Fields<schema_log::Ballot> fields, VoterBallot& entry) {
    auto& [voter, ballot] = entry;
    ID(Voter, voter);
    FIELD(Choice, ballot.choice, Poll::Ballot::Choice::no);
    FIELD(Gone, ballot.gone);
    FIELD(Abstains, ballot.abstains);
    FIELD(Unsynchronised, ballot.unsynchronised);
}

void describe(Fields<schema_log::Proposal> fields, Proposal& proposal) {
    FIELD(Machine, proposal.machine, base::is_identifier);
    FIELD(Request, proposal.request);
    FIELD(TimestampNs, proposal.timestamp_ns);
    FIELD(SubmitterVersion, proposal.versions.submitter);
    FIELD(CommonVersion, proposal.versions.common);
    FIELD(Provisional, proposal.provisional);
}

}  // namespace

void describe(Fields<schema_log::Poll> fields, Poll& poll) {
    constexpr std::size_t max_members = StateMachine::max_roster;
    std::size_t topic_bytes = poll.topic.size();
    base::RecyclingVector<VoterBallot> ballots(poll.electorate.begin(), poll.electorate.end());
    ID(Id, poll.id, required);
    ID(Requester, poll.requester);
    FIELD(OpenedAt, poll.opened_at);
    FIELD(MinYes, poll.min_yes);
    FIELD(Absent, poll.absent);
    FIELD(TimeoutNs, poll.timeout, TimeRange{base::Nanos(1), base::Nanos::max()});
    FIELD(Kind, poll.kind, Voting::consensus);
    FIELD(TopicBytes, topic_bytes, StateMachine::max_topic_bytes);
    if (describe_subject(fields, poll.action)) RECORD(Action, *poll.action);
    OPTIONAL(Proposal, poll.proposal);
    FIELD(HasVoters, poll.has_voters);
    LIST(Bystanders, poll.bystanders, max_members);
    LIST(Missing, poll.missing, max_members, base::is_name);
    OPTIONAL(Start, poll.start);
    LIST(Electorate, ballots, max_members - poll.bystanders.size());
    if (!fields.reads()) return;

    require(!poll.action || !poll.proposal, "a proposal cannot be an action");
    // Each ballot may yet add a name to `missing`, which the poll's result must be able to hold.
    std::size_t names = poll.missing.size();
    for (const auto& [voter, ballot] : ballots) {
        require(poll.electorate.emplace(voter, ballot).second, "a voter has two ballots");
        names += ballot.gone ? 0 : 1;
    }
    require(names <= max_members, "too many voters");
    // An open poll whose outcome is certain would have been closed. The exception is an approved
    // action, which stays open until the leader's CloseAction entry.
    require(!poll.certain() || poll.waits_for_stamp(), "an open poll is already decided");
}

void describe(Fields<schema_log::PollResult> fields, PollClosed& result) {
    ID(Poll, result.poll, required);
    FIELD(Index, result.index);
    FIELD(YesVotes, result.yes_votes);
    FIELD(NoVotes, result.no_votes);
    FIELD(Electorate, result.electorate);
    FIELD(Outcome, result.outcome, Outcome::lost);
    FIELD(Cancelled, result.cancelled);
    FIELD(MinYesUnreachable, result.min_yes_unreachable);
    FIELD(Absent, result.absent);
    LIST(Undecided, result.undecided, StateMachine::max_roster);
    LIST(Missing, result.missing, StateMachine::max_roster, base::is_name);
    OPTIONAL(Action, result.action);
    LIST(Voters, result.voters, StateMachine::max_roster);
    LIST(Unsynchronised, result.unsynchronised, StateMachine::max_roster);
    fields.require(std::ranges::is_sorted(result.undecided), "unsorted voters");
}

void describe(Fields<schema_log::Action> fields, Action& action) {
    std::size_t topic_bytes = action.topic.size();
    ID(Poll, action.poll, required);
    FIELD(TopicBytes, topic_bytes, StateMachine::max_topic_bytes);
    RECORD(Terms, action.terms);
    LIST(Electorate, action.electorate, StateMachine::max_roster);
}

void describe(Fields<schema_log::Growing> fields, Growing& growing) {
    FIELD(Size, growing.size, GroupSpec::max_size);
    ID(Requester, growing.requester, required);
    FIELD(Request, growing.request);
    FIELD(Since, growing.since);
    FIELD(Joined, growing.joined);
}

void describe(Fields<schema_log::Retiming> fields, Retiming& retiming) {
    ID(Requester, retiming.requester, required);
    FIELD(Request, retiming.request);
    FIELD(Since, retiming.since);
    FIELD(FormerLeaseNs, retiming.former_lease, std::chrono::hours(24));
}

}  // namespace quorate::consensus
