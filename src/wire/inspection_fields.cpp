// Describes a member's responses to queries about its status, elections and polls.
#include <algorithm>

#include "wire/frame_fields.h"

namespace quorate::wire {

namespace {

bool is_name_or_empty(std::string_view text) {
    return text.empty() || base::is_name(text);
}

// ---- the status ----

void describe(Fields<capn::MemberInfo> fields, MemberInfo& member) {
    ID(Id, member.id, required);
    FIELD(Name, member.name, base::is_name);
    FIELD(Role, member.role, Role::witness);
    FIELD(Voter, member.voter);
    FIELD(Alive, member.alive);
    FIELD(DiskStalled, member.disk_stalled);
    FIELD(Endpoint, member.endpoint, is_endpoint_or_empty);
    if (fields.carries(member.properties)) describe_properties(fields, member.properties);
}

void describe(Fields<capn::Status> fields, GroupStatus& status, const DecodeLimits& limits) {
    ID(Leader, status.leader);
    ID(Incarnation, status.incarnation);
    FIELD(Term, status.term);
    FIELD(Epoch, status.epoch, max_epoch);
    FIELD(CommitIndex, status.commit_index);
    FIELD(State, status.state, State::outside);
    FIELD(Quorum, status.quorum);
    FIELD(Size, status.size);
    FIELD(MayFail, status.may_fail);
    OPTIONAL(Timing, status.timing);
    FIELD(Lease, status.lease);
    FIELD(Endpoint, status.endpoint, is_endpoint_or_empty);
    FIELD(BeaconProblem, status.beacon_problem, is_sentence);
    FIELD(LastLatenessNs, status.loop_lateness.last, valid_time);
    FIELD(GreatestLatenessNs, status.loop_lateness.greatest, valid_time);
    FIELD(DiskFull, status.disk_full);
    FIELD(DiskStalled, status.disk_stalled);
    FIELD(Pair, status.pair);
    FIELD(SilentHolder, status.silent_holder);
    if (FLAG(ClockIsMeasured, status.clock_offset)) {
        FIELD(ClockOffsetNs, *status.clock_offset);
        FIELD(ClockOffsetErrorNs, status.clock_offset_error);
    }
    FIELD(JoinProblem, status.join_problem, is_sentence);
    FIELD(WaitingFor, status.waiting_for, is_sentence);
    FIELD(OtherLeader, status.other_leader, is_sentence);
    FIELD(ProtocolLevel, status.protocol_level);
    FIELD(OldestRelease, status.oldest_release, is_sentence);
    if (fields.carries(status.keys_differ))
        LIST(KeysDiffer, status.keys_differ, limits.members, base::is_name);
    LIST(Members, status.members, limits.members);
    if (!fields.reads() || !status.clock_offset) return;
    status.clock_offset = std::clamp(*status.clock_offset, -base::never, base::never);
    status.clock_offset_error = std::clamp(status.clock_offset_error, {}, base::never);
}

void describe(Fields<capn::PathStatus> fields, PathStatus& path) {
    ID(Id, path.id, required);
    FIELD(Name, path.name, base::is_name);
    FIELD(Endpoint, path.endpoint, base::is_dialable);
    FIELD(State, path.state, PathState::down);
    FIELD(RoundTripNs, path.round_trip, valid_time);
    FIELD(Loss, path.loss, [](double loss) { return loss >= 0 && loss <= 1; });
}

void describe(Fields<capn::TransferStatus> fields, TransferStatus& transfer) {
    FIELD(Kind, transfer.kind, TransferKind::upload);
    ID(Id, transfer.id);
    FIELD(Name, transfer.name, base::is_name);
    FIELD(DoneBytes, transfer.done_bytes);
    FIELD(TotalBytes, transfer.total_bytes);
    FIELD(BytesPerSecond, transfer.bytes_per_second);
}

void describe(Fields<capn::Attendance::Member> fields, Absentee& absentee) {
    FIELD(Name, absentee.name, base::is_name);
    FIELD(Endpoint, absentee.endpoint, is_endpoint_or_empty);
    FIELD(Problem, absentee.problem, is_sentence);
}

void describe(Fields<capn::Attendance> fields, Attendance& attendance, const DecodeLimits& limits) {
    FIELD(Missing, attendance.missing);
    LIST(Known, attendance.known, limits.members);
}

void describe(Fields<capn::BudgetStatus::Holder> fields, HolderStatus& holder) {
    FIELD(Name, holder.name, is_sentence);
    FIELD(Want, holder.want);
    FIELD(Share, holder.share);
    FIELD(Hung, holder.hung);
    FIELD(Gone, holder.gone);
    if (fields.carries(holder.problem)) FIELD(Problem, holder.problem, is_sentence);
}

void describe(Fields<capn::BudgetStatus> fields, BudgetStatus& budget) {
    FIELD(Path, budget.path, is_sentence);
    FIELD(Total, budget.total);
    FIELD(RequestedTotal, budget.requested_total);
    FIELD(Floor, budget.floor);
    FIELD(Floors, budget.floors);
    LIST(Holders, budget.holders, max_listed_holders);
    fields.require(!budget.path.empty(), "a budget has no path");
}

void describe(Fields<capn::MachineStatus::Replica> fields, ReplicaStatus& replica) {
    ID(Id, replica.id, required);
    FIELD(Name, replica.name, base::is_name);
    FIELD(Version, replica.version);
    FIELD(Current, replica.current);
    FIELD(LagBytes, replica.lag_bytes);
    FIELD(Problem, replica.problem, is_sentence);
}

void describe(Fields<capn::MachineStatus> fields, MachineStatus& machine,
              const DecodeLimits& limits) {
    FIELD(Name, machine.name, base::is_name);
    FIELD(SnapshotBytes, machine.snapshot_bytes);
    FIELD(CommandBytes, machine.command_bytes);
    FIELD(CommandLimitBytes, machine.command_limit_bytes);
    FIELD(CommonVersion, machine.common_version);
    LIST(Replicas, machine.replicas, limits.members);
}

// ---- elections and polls ----

void describe(Fields<capn::Vote> fields, ElectionVote& vote) {
    ID(Voter, vote.voter, required);
    FIELD(VoterName, vote.voter_name, is_name_or_empty);
    ID(Candidate, vote.candidate, required);
    FIELD(Term, vote.term);
    FIELD(PreVote, vote.pre_vote);
    FIELD(Answer, vote.answer, VoteAnswer::withheld);
    FIELD(AfterNs, vote.after, valid_time);
}

void describe(Fields<capn::Election> fields, ElectionRecord& election) {
    FIELD(Number, election.number);
    FIELD(Trigger, election.trigger, ElectionTrigger::founding);
    FIELD(Outcome, election.outcome, ElectionOutcome::given_up);
    FIELD(Term, election.term);
    ID(Leader, election.leader);
    FIELD(LeaderName, election.leader_name, is_name_or_empty);
    ID(PreviousLeader, election.previous_leader);
    FIELD(PreviousLeaderName, election.previous_leader_name, is_name_or_empty);
    FIELD(Campaigned, election.campaigned);
    FIELD(BeganNs, election.began_ns, valid_time);
    FIELD(TookNs, election.took, valid_time);
    LIST(Votes, election.votes, kept_election_votes);
    FIELD(VotesLeftOut, election.votes_left_out);
}

void describe(Fields<capn::PollRecord::Ballot> fields, PollBallot& ballot) {
    ID(Voter, ballot.voter, required);
    FIELD(VoterName, ballot.voter_name, is_name_or_empty);
    if (fields.reader.getLateAnswer() != capn::PollRecord::Ballot::Answer::NONE) ballot.late = true;
    if (ballot.late) return FIELD(LateAnswer, ballot.answer, PollAnswer::gone);
    FIELD(Answer, ballot.answer, PollAnswer::gone);
}

void describe(Fields<capn::PollRecord> fields, PollRecord& poll) {
    ID(Poll, poll.poll, required);
    FIELD(Number, poll.number);
    FIELD(Epoch, poll.epoch, max_epoch);
    ID(Requester, poll.requester);
    FIELD(RequesterName, poll.requester_name, is_name_or_empty);
    FIELD(Topic, poll.topic, kept_topic_bytes);
    FIELD(TopicBytes, poll.topic_bytes);
    FIELD(Kind, poll.kind, Voting::consensus);
    FIELD(Subject, poll.subject, Subject::action);
    FIELD(OpenedNs, poll.opened_ns, valid_time);
    FIELD(TookNs, poll.took, valid_time);
    if (FLAG(Closed, poll.outcome)) FIELD(Outcome, *poll.outcome, Outcome::lost);
    FIELD(YesVotes, poll.yes_votes);
    FIELD(NoVotes, poll.no_votes);
    FIELD(Electorate, poll.electorate);
    FIELD(MinYes, poll.min_yes);
    LIST(Undecided, poll.undecided, kept_ballots, base::is_name);
    LIST(Ballots, poll.ballots, kept_ballots);
    FIELD(AtNs, poll.at, valid_time);
    FIELD(Clock, poll.clock, ActionClock::group);
    FIELD(ToleranceNs, poll.tolerance, valid_time);
    FIELD(Fate, poll.fate, ActionFate::cancelled);
    if (FLAG(Woke, poll.lateness)) FIELD(LatenessNs, *poll.lateness);
    FIELD(Reason, poll.reason, is_sentence);
}

}  // namespace

void describe(Fields<capn::Inspection> fields, Inspection& response, const DecodeLimits& limits) {
    auto& answer = response.answer;
    FIELD(Nonce, response.nonce);
    FIELD(Name, response.name, base::is_name);
    if (auto* page = CASE(Registry, RegistryPage, answer)) return RECORD(Registry, *page);
    if (auto* done = CASE(Change, RequestDone, answer)) return RECORD(Change, *done);
    if (auto* elections = CASE(Elections, std::vector<ElectionRecord>, answer))
        return LIST(Elections, *elections, kept_elections);
    if (auto* polls = CASE(Polls, std::vector<PollRecord>, answer))
        return LIST(Polls, *polls, kept_polls);
    auto* status = CASE(Status, GroupStatus, answer);
    require(status != nullptr, "unknown type of Inspect response");

    constexpr std::size_t max_machines = consensus::UserMachines::max_machines;
    RECORD(Status, *status, limits);
    if (fields.carries(response.paths))
        LIST(Paths, response.paths, limits.members * max_endpoints_per_member);
    if (fields.carries(response.transfers))
        LIST(Transfers, response.transfers, limits.members + max_machines);
    if (fields.carries(response.datagram_problem))
        FIELD(DatagramProblem, response.datagram_problem, is_sentence);
    if (fields.carries(response.key_file)) FIELD(KeyFile, response.key_file, is_sentence);
    if (fields.is_present(response.attendance, fields.reader.hasAttendance()))
        RECORD(Attendance, *response.attendance, limits);
    if (fields.carries(response.budgets)) LIST(Budgets, response.budgets, max_listed_budgets);
    if (fields.carries(response.machines)) LIST(Machines, response.machines, max_machines, limits);
}

}  // namespace quorate::wire
