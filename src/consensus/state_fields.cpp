// Describes the metadata with which a snapshot begins. The topic of a poll or action follows that
// message, so a record holds only its length.
#include <algorithm>
#include <utility>

#include "base/text.h"
#include "base/voters.h"
#include "consensus/machine_fields.h"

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

template <Mode mode>
void describe(Fields<schema_log::PollResult, mode> fields, PollClosed& result) {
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

/// The encoding has the log index of each serial number in the window, or 0 if it was not applied.
void describe(Fields<schema_log::SeenRequests> fields, MemberId& member,
              SeenRequests::OfMember& seen) {
    ID(Member, member);
    FIELD(Base, seen.base);
    FIELD(LastIndex, seen.last_index);
    if (fields.measures()) {
        *fields.words += seen.span();
    } else if (fields.writes()) {
        auto applied = fields.builder.initApplied(count_of(seen.span()));
        for (const SeenRequests::Range& range : seen.applied) {
            for (std::uint64_t i = 0; i < range.count; ++i)
                applied.set(static_cast<unsigned>(range.serial - seen.base + i), range.index + i);
        }
    } else {
        const auto applied = fields.reader.getApplied();
        require(applied.size() <= SeenRequests::window, "too many requests");
        for (unsigned i = 0; i < applied.size(); ++i) {
            require(seen.base + i >= seen.base, "a serial number overflows");
            if (applied[i] != 0) seen.applied.push_back({seen.base + i, applied[i]});
        }
    }
}

void describe_seen(Fields<schema_log::State>& fields, SeenRequests& all) {
    EACH(SeenRequests, all.all(), StateMachine::max_roster, [&](auto element, const auto* entry) {
        MemberId member = entry != nullptr ? entry->first : MemberId{};
        if (entry != nullptr)
            return describe(element, member, const_cast<SeenRequests::OfMember&>(entry->second));
        SeenRequests::OfMember seen;
        describe(element, member, seen);
        require(all.add(member, std::move(seen)), "invalid window of requests");
    });
}

}  // namespace

/// The descriptions that need the private fields of `state`. Only decoding uses `behind`.
struct StateMachine::Description {
    StateMachine& state;
    BehindBeginning& behind;

    void describe_polls(Fields<schema_log::State>& fields) const;
    void describe_state(Fields<schema_log::State> fields) const;
    friend void describe(Fields<schema_log::State> fields, const Description& description) {
        description.describe_state(fields);
    }
};

void StateMachine::Description::describe_polls(Fields<schema_log::State>& fields) const {
    EACH(Polls, state.polls_, max_open_polls, [this](auto element, auto* entry) {
        if (entry != nullptr) return describe(element, entry->second);
        Poll poll;
        describe(element, poll);
        require(state.find_poll(poll.id) == nullptr, "a poll is listed twice");
        Poll& added = state.polls_[poll.id];
        added = std::move(poll);
        behind.topics.emplace_back(&added.topic, element.reader.getTopicBytes());
    });
    EACH(Results, state.results_by_age_, max_closed_polls, [this](auto element, PollId* id) {
        if (id != nullptr) return describe(element, state.results_.at(*id));
        PollClosed result;
        describe(element, result);
        require(!state.polls_.contains(result.poll) && !state.results_.contains(result.poll),
                "a poll is listed twice");
        state.keep_result(std::move(result));
    });
    EACH(Actions, state.actions_, max_actions, [this](auto element, auto* entry) {
        if (entry != nullptr) return describe(element, entry->second);
        Action action;
        describe(element, action);
        require(!state.polls_.contains(action.poll) && !state.actions_.contains(action.poll),
                "an action is listed twice");
        Action& added = state.actions_[action.poll];
        added = std::move(action);
        behind.topics.emplace_back(&added.topic, element.reader.getTopicBytes());
    });
}

void StateMachine::Description::describe_state(Fields<schema_log::State> fields) const {
    constexpr std::uint16_t state_version = 1;
    std::uint16_t version = state_version;
    std::uint32_t clients = count_of(state.clients_.size());
    std::uint64_t registry_changed_at = state.registry_.changed_at();
    base::RecyclingVector<std::uint64_t> sessions;
    for (const MemberRecord& each : state.roster_) sessions.push_back(state.sessions_.at(each.id));
    FIELD(Version, version);
    require(version == state_version, "unsupported version");
    FIELD(Applied, state.applied_);
    FIELD(Level, state.level_);
    FIELD(Epoch, state.raised_epoch_);
    FIELD(SessionsEver, state.sessions_ever_);
    FIELD(Clients, clients);
    FIELD(RegistryChangedAt, registry_changed_at);
    RECORD(Founding, state.founding_);
    FIELD(EmptyArbiterSeats, state.empty_arbiter_seats_, state.spec().size);
    LIST(Roster, state.roster_, max_roster);
    if (fields.is_present(state.growing_, fields.reader.getGrowing().getSize() != 0))
        RECORD(Growing, *state.growing_);
    OPTIONAL(Retiming, state.retiming_);
    describe_polls(fields);
    describe_seen(fields, state.seen_requests_);
    LIST(RegistrySessions, sessions, max_roster);
    if (fields.carries(state.user_machines_.all()))
        RECORD(Machines, state.user_machines_, state.applied_, behind.machines);
    if (fields.carries(state.departed_)) LIST(Departed, state.departed_, max_roster);
    if (!fields.reads()) return;

    const GroupSpec& spec = state.spec();
    require(!state.growing_ || state.growing_->size > spec.size, "invalid growth");
    require(!state.retiming_ || state.retiming_->former_lease > spec.timing.election_min,
            "invalid former lease");
    require(sessions.size() == state.roster_.size(), "a member lacks its session");
    require_distinct(state.roster_);
    require_distinct(state.departed_);
    // Drop the departed record of a member that is in the roster. Otherwise its Leave would add a
    // second one, and the next snapshot could not be restored.
    std::erase_if(state.departed_, [this](const auto& each) { return state.find_member(each.id); });
    for (std::size_t i = 0; i < sessions.size(); ++i)
        state.sessions_[state.roster_[i].id] = sessions[i];
    state.founding_.spec.max_voters = base::exchanged_max_voters(spec);
    state.raised_epoch_ = std::min(state.raised_epoch_, max_epoch);
    state.registry_.raise_changed_at(registry_changed_at);
    behind.clients = clients;
}

Payload StateMachine::serialize_beginning() const {
    BehindBeginning unused;
    const Description description{const_cast<StateMachine&>(*this), unused};
    FlatBuilder message(1 + record_words<schema_log::State>(description), 1);
    write_record(message.initRoot<schema_log::State>(), description);
    return message.finish_behind_length();
}

std::optional<StateMachine> StateMachine::restore_beginning(std::string_view bytes,
                                                            BehindBeginning& behind) {
    try {
        const Payload aligned = align({bytes.substr(word_bytes), nullptr});
        FlatReader message(aligned.view());
        StateMachine state{Founding{}};
        Description description{state, behind};
        read_record(message.root<schema_log::State>(), nullptr, description);
        return state;
    } catch (const Invalid&) {
        return std::nullopt;
    } catch (const kj::Exception&) {
        return std::nullopt;
    }
}

}  // namespace quorate::consensus
