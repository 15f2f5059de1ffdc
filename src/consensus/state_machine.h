// What a group has agreed on: spec, roster, polls. Deterministic: the same log gives the same state
// and the same effects at every member. Knows nothing of Raft, time, threads or the network.
//
//   StateMachine machine(founding);
//   for (const Effect& effect : machine.apply(index, bytes)) tell(effect);
//
// Not thread-safe; never blocks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/recycling.h"
#include "consensus/commands.h"
#include "consensus/epochs.h"
#include "consensus/machines_parser.h"
#include "consensus/ordered_bytes.h"
#include "consensus/seen_requests.h"
#include "quorate/spec.h"
#include "registry/registry.h"

namespace quorate::consensus {

/// Returns the epoch of an incarnation that follows `highest`: the seconds since 1970 if that
/// raises both the epoch and the change numbers (epochs.h), and otherwise the next epoch that does.
std::uint64_t epoch_after(std::uint64_t highest, base::Nanos realtime);

/// What the founders agreed on (rule 2): the state at index 0 of every incarnation.
struct Founding {
    IncarnationId incarnation;
    std::uint64_t epoch = 0;
    GroupSpec spec;
    std::vector<MemberRecord> roster;
    /// How often the timing was changed, in former incarnations too: of two timings, the one with
    /// the greater number is the later.
    std::uint32_t retimings = 0;
    bool all_vote =
        false;  ///< True if there is a seat for every member, whatever spec.max_voters is.

    std::uint32_t seats() const { return all_vote ? spec.size : spec.seats(); }
    /// Returns whether `quorate recover` wrote this record. Any other durable founder has been
    /// started, and so has a run above 0.
    bool is_recovery() const { return spec.durable && roster.size() == 1 && roster[0].run == 0; }
};

using MemberIds = base::RecyclingVector<MemberId>;

/// A poll under way.
struct Poll {
    PollId id;
    MemberId requester;
    Payload topic;
    Voting kind = Voting::majority;
    base::Nanos timeout{};
    std::uint64_t opened_at = 0;  ///< index
    std::optional<ActionTerms> action = {};
    /// The electorate, fixed at opened_at: who has a vote, what each said, and whether it is gone.
    struct Ballot {
        enum class Choice : std::uint8_t { none, yes, no } choice = Choice::none;
        bool gone = false;            ///< left or was lost before voting; stays gone (rule 8)
        bool unsynchronised = false;  ///< no, for the sake of its clock
        /// The leader casts this ballot (docs/internals/polls.md, Abstentions). It counts in
        /// certain(), as it does in release 0.5.0, but not in the numbers that members report.
        bool abstains = false;
        /// Its vote may still come.
        bool is_open() const { return choice == Choice::none && !gone; }
    };
    base::RecyclingMap<MemberId, Ballot> electorate;
    std::uint32_t min_yes = 0;
    std::uint32_t absent = 0;               ///< as in OpenPoll
    std::optional<Proposal> proposal = {};  ///< set if `topic` is a command
    std::optional<PollStart> start = {};    ///< as in OpenPoll
    bool has_voters = false;                ///< true if the request has named its voters
    /// The members that such a poll does not ask. They get its result, and arm its action.
    MemberIds bystanders = {};
    std::vector<std::string> missing = {};  ///< the names of the voters that are absent or gone
    /// Returns the electorate and the bystanders.
    MemberIds participants() const;
    /// Whether that member has a vote here that may still come.
    bool waits_for(MemberId member) const {
        const auto ballot = electorate.find(member);
        return ballot != electorate.end() && ballot->second.is_open();
    }

    /// Fills in its ballot. False: no vote of that member may still come.
    bool count(const CastVote& vote);
    /// These three leave out the abstainers.
    std::uint32_t yes_votes() const;
    std::uint32_t no_votes() const;
    std::uint32_t voter_count() const;
    /// Returns whether the yes votes and the outstanding votes together reach `min_yes`.
    bool can_reach_min_yes() const;
    /// The outcome if it is certain by now, whatever the others still say.
    std::optional<Outcome> certain() const;
    /// Returns what certain() would if the abstainers were outside the electorate.
    std::optional<Outcome> certain_without_abstainers() const;
    /// An action that has its yes, and waits for the leader to say when that was (rule 9).
    bool waits_for_stamp() const { return action && certain() == Outcome::yes; }
};

/// Returns the yes votes with which a poll among `voters` passes.
constexpr std::uint32_t votes_to_pass(Voting kind, std::uint32_t voters) {
    return kind == Voting::majority ? voters / 2 + 1 : voters;
}

/// The members that a poll counts, if it opens in a given state.
struct Attendance {
    std::uint32_t electorate = 0;  ///< includes observers
    std::uint32_t absent = 0;      ///< planned members, except lost witnesses and tie-breakers
    std::uint32_t arbiters = 0;    ///< the witnesses and tie-breakers that are present

    /// Sets `min_yes` and `absent` of `poll` so that the whole group counts, unless its requester
    /// has stated `min_yes` or `voters`. Returns whether `poll` has changed.
    bool apply_to(OpenPoll& poll) const;
};

/// An agreed action. `electorate` is Poll::participants().
struct Action {
    PollId poll;
    Payload topic;
    ActionTerms terms;
    MemberIds electorate;
};

/// A greater size that not all have acknowledged yet.
struct Growing {
    std::uint32_t size = 0;
    MemberId requester;
    std::uint64_t request = 0;
    std::uint64_t since = 0;   ///< index: who has this entry knows the size
    std::uint64_t joined = 0;  ///< index of the last Join since then
};

/// The timing has become faster, and leases of the former one may still run.
struct Retiming {
    MemberId requester;
    std::uint64_t request = 0;
    std::uint64_t since = 0;     ///< index of the Retime
    base::Nanos former_lease{};  ///< the longest election_min by which one may have been given
};

// ---- effects: what one entry changed ----
struct RosterJoined {
    MemberRecord member;
};
struct RosterLeft {
    MemberRecord member;
    Departure reason = Departure::left;
    std::uint64_t run = 0;             ///< as in Leave
    std::vector<SentCount> sent = {};  ///< as in Leave
};
struct RosterMoved {
    MemberRecord member;
};  ///< a new endpoint
/// A run of new ordered messages, at consecutive indexes from `index` on.
struct Ordered {
    std::uint64_t index = 0;
    OrderedMessage message;
    RunTail tail = {};
};
/// A message that came again: applied before, at `index` (0: too long ago to be known).
struct Repeated {
    MemberId from;
    std::uint64_t request = 0;
    std::uint64_t index = 0;
    bool is_retry = false;  ///< the skipped entry had `again` set, as every retry has
    bool refused = false;   ///< of the registry: it had changed nothing
    Payload machine = {};   ///< the name of the user state machine, if the message was for one
    PollId poll = {};       ///< set if the entry was a proposal
};
/// A command for a user state machine was stored, or was rejected with `error`. For a proposal,
/// this effect follows the decision.
struct CommandStored {
    MemberId from;
    std::uint64_t request = 0;
    std::uint64_t index = 0;
    Payload machine;  ///< as in AddressedCommand
    std::optional<Error> error = {};
    PollId poll = {};  ///< set for a proposal
    /// The number of stored commands, with consecutive numbers and indexes; 1 with an error.
    std::size_t count = 1;
};
struct PollOpened {
    PollId poll;
    std::uint64_t request = 0;
    /// Set if the same entry also closed the poll, so that find_poll() does not return it.
    std::shared_ptr<const Poll> closed = {};
};  ///< look it up with find_poll()
struct PollRejected {
    PollId poll;
    MemberId requester;
    std::uint64_t request = 0;
    Error error;
};  ///< too many open, or a known id
struct VoteCounted {
    PollId poll;
    MemberId voter;
    std::optional<Poll::Ballot> ballot = {};  ///< empty if the vote is a duplicate
};
struct VoteRejected {
    PollId poll;
    MemberId voter;
    Error error;
};  ///< too_late, already_voted, unknown_poll, …
struct PollClosed {
    PollId poll;
    Outcome outcome = Outcome::no;
    std::uint32_t yes_votes = 0;
    std::uint32_t no_votes = 0;
    std::uint32_t electorate = 0;
    std::uint64_t index = 0;
    MemberIds voters;                        ///< Poll::participants()
    MemberIds unsynchronised = {};           ///< of those, who said no for the sake of its clock
    bool cancelled = false;                  ///< called off after it was agreed on
    std::optional<ActionTerms> action = {};  ///< what was agreed on
    Payload topic = {};                      ///< not kept with the result
    bool min_yes_unreachable = false;
    std::uint32_t absent = 0;               ///< as in OpenPoll
    MemberIds undecided = {};               ///< the voters in the roster that had not voted; sorted
    std::vector<std::string> missing = {};  ///< as in Poll
};
/// An action has its yes: the leader says the time (CloseAction).
struct ActionAgreed {
    PollId poll;
};
struct ActionArmed {
    Action action;
};
struct ActionOff {
    PollId poll;
    MemberId requester;
    std::uint64_t request = 0;
};  ///< called off, armed or not
struct CancelRejected {
    MemberId requester;
    std::uint64_t request = 0;
    Error error;
};  ///< too_late, unknown_poll
/// The group has another size, or the one that was asked for already.
struct Resized {
    MemberId requester;
    std::uint64_t request = 0;
    std::uint32_t size = 0;
};
struct ResizeRejected {
    MemberId requester;
    std::uint64_t request = 0;
    Error error;
};  ///< too many members, another one under way; or it was under way, and is called off
/// The timing is another one, or leases of the former one have run out.
struct TimingChanged {};
/// The answer to a Retime.
struct Retimed {
    MemberId requester;
    std::uint64_t request = 0;
    std::optional<Error> error = {};
};
struct RosterChanged {
    MemberRecord member;
};  ///< it shows other properties
/// A transaction on the registry was done, or refused with a reason: then nothing was.
struct RegistryChanged {
    MemberId from;
    std::uint64_t request = 0;
    std::uint64_t index = 0;
    registry::Outcome outcome;
    std::uint64_t visit = 0;  ///< as in ChangeRegistry
};
/// A client's session began at a member, or goes on there; or not.
struct ClientOpened {
    MemberId server;
    std::uint64_t request = 0;
    std::uint64_t session = 0;  ///< 0: it is over, or the password was another
    std::uint64_t link = 0;
    Client client;
    MemberId former_server;   ///< where it was before; none: nowhere
    bool is_refused = false;  ///< there are as many as may be
};
/// What a client had asked for was done, or refused with a reason: then nothing was.
struct ClientChanged {
    MemberId server;
    Turn turn;
    std::uint64_t at = 0;  ///< the number of the registry's last change then
    registry::Outcome outcome;
};
/// A client's session is over, and all that went with it.
struct ClientEnded {
    MemberId server;
    Turn turn;  ///< the one in which it was closed
};
struct Malformed {
    Error error;
};  ///< bytes that are no command: no change at all

using Effect =
    std::variant<RosterJoined, RosterLeft, RosterMoved, Ordered, Repeated, PollOpened, PollRejected,
                 VoteCounted, VoteRejected, PollClosed, ActionAgreed, ActionArmed, ActionOff,
                 CancelRejected, Resized, ResizeRejected, Malformed, RegistryChanged, RosterChanged,
                 ClientOpened, ClientChanged, ClientEnded, TimingChanged, Retimed, CommandStored>;
using Effects = base::RecyclingVector<Effect>;

class StateMachine {
public:
    explicit StateMachine(Founding founding);

    /// Applies the command in the entry at `index` (greater than every one before) and says what
    /// changed. Polls whose outcome became certain close in the same call, after the effect that
    /// decided them (an opened poll may close at once; a leave may close several, by poll id).
    /// Commands of members outside the roster are rejected or ignored, never fatal. So is a Join
    /// for which there is no place: at most places() members that are no observers are in the
    /// roster.
    /// The messages of `tail`, which RunTail::extend() has added to `command`, are applied too.
    Effects apply(std::uint64_t index, const Payload& command, RunTail tail = {});

    const Founding& founding() const { return founding_; }
    const GroupSpec& spec() const { return founding_.spec; }
    /// Returns the epoch of fencing tokens: that of the founding, unless a RaiseEpoch has raised
    /// it.
    std::uint64_t epoch() const { return std::max(founding_.epoch, raised_epoch_); }
    std::uint64_t applied() const { return applied_; }
    /// In the order in which they joined.
    const std::vector<MemberRecord>& roster() const { return roster_; }
    /// Returns the durable members that have left the roster, oldest first.
    const std::vector<MemberRecord>& departed() const { return departed_; }
    const MemberRecord* find_member(MemberId id) const;
    /// Returns the record with which `id` last joined, even if it has left since, or null.
    const MemberRecord* find_last_join(MemberId id) const;
    /// Returns the start in that record. Its run is 0 if there is none.
    base::Start last_start(MemberId id) const;
    const Poll* find_poll(PollId id) const;
    const base::RecyclingMap<PollId, Poll>& open_polls() const { return polls_; }
    /// The result of a poll that closed, kept for the last max_closed_polls of them.
    const PollClosed* find_result(PollId id) const;
    /// Sets `names` to VoteResult::undecided, reusing its memory.
    void name_undecided(const PollClosed& result, std::vector<std::string>& names) const;
    /// Those of polls that closed behind `index`, the oldest first.
    std::vector<PollClosed> results_since(std::uint64_t index) const;
    /// Agreed actions, but for those whose moment was past, for certain, at some later stamp of a
    /// leader.
    const base::RecyclingMap<PollId, Action>& actions() const { return actions_; }
    /// A greater size on its way. Seats go ahead of it: a quorum of them must have it first.
    const std::optional<Growing>& growing() const { return growing_; }
    /// The size on its way, or the one agreed on.
    std::uint32_t coming_size() const;
    /// The seats there are to be, by that size.
    std::uint32_t wanted_seats() const;
    /// How many members that are no observers may be in: the size. A group of one that grows has a
    /// second place ahead of its size, as no quorum of two can be had without it.
    std::uint32_t places() const;
    /// How many of the roster count towards the deployment's size (no observers).
    std::uint32_t deployed() const;
    std::uint32_t witnesses() const;
    Attendance attendance() const;
    const std::optional<Retiming>& retiming() const { return retiming_; }
    /// How long a lease may last that was given up to here.
    base::Nanos longest_lease() const;
    /// The named data that the group holds.
    const registry::Registry& registry() const { return registry_; }
    /// Drops the application's data, which a witness does not keep.
    void forget_registry() {
        std::erase_if(polls_, [](const auto& each) { return each.second.proposal.has_value(); });
        registry_ = {};
        orphaned_locks_.clear();
        clients_ = {};
        user_machines_ = {};
    }
    /// What happens to each node is added there, also by copies of the machine; null: nowhere.
    void record_registry_into(std::vector<registry::Recorded>* records) {
        registry_.record_into(records);
    }
    const Clients& clients() const { return clients_; }
    const UserMachines& user_machines() const { return user_machines_; }
    /// Grows with each change of the registry; for whoever looks whether there is one.
    std::uint64_t registry_changed_at() const { return registry_.changed_at(); }
    /// Of each in the roster, the number of the session that its nodes go with.
    const std::map<MemberId, std::uint64_t>& sessions() const { return sessions_; }
    const SeenRequests& seen_requests() const { return seen_requests_; }
    /// What a change at `index` leaves in the nodes that it makes or changes: greater than that of
    /// any before, in former incarnations, too.
    std::uint64_t change_number(std::uint64_t index) const;
    /// Sessions that ended without a word of their owner, who may still believe that it holds their
    /// locks. EndLocks ends those.
    const std::set<std::uint64_t>& orphaned_locks() const { return orphaned_locks_; }

    /// By whose rules the log is written.
    std::uint16_t level() const { return level_; }
    /// The newest that everybody in the roster understands.
    std::uint16_t level_of_all() const;
    /// Returns the oldest release to which all members can return with this state, such as "0.5.0".
    /// Returns an empty string if the group's level is newer than this release knows.
    std::string_view oldest_release() const;

    /// The whole state, encoded (schema/log.capnp); restore(serialize()) behaves the same from then
    /// on.
    Payload serialize() const;
    /// Its beginning, which is short. Behind it stand the topics(), then the clients, if there are
    /// any, the bulk data of the user state machines, and the registry's tree (registry/image.h),
    /// unless it is untouched.
    Payload serialize_beginning() const;
    /// Of open polls and of agreed actions, some of which may be long.
    std::vector<Payload> topics() const;
    static Result<StateMachine> restore(const Payload& state);
    struct BehindBeginning {
        std::vector<std::pair<Payload*, std::size_t>> topics;  ///< where each belongs; its bytes
        std::uint32_t clients = 0;
        UserMachinesParser machines;
    };
    /// What serialize_beginning() wrote, alone. `behind`: what is to follow.
    static std::optional<StateMachine> restore_beginning(std::string_view beginning,
                                                         BehindBeginning& behind);
    bool take_client(std::string_view record) { return clients_.read(record); }
    void take_registry(registry::Registry registry);
    /// Installs the machines of a snapshot or of an earlier incarnation, and raises the level if
    /// they need it. `former_level` is that of the earlier incarnation.
    void take_user_machines(UserMachines machines, std::uint16_t former_level = 0);

    static constexpr std::size_t max_open_polls = 1024;
    static constexpr std::size_t max_closed_polls = 1024;
    static constexpr std::size_t max_actions = 1024;  ///< agreed, and voted on
    static constexpr std::size_t max_topic_bytes = 64 * 1024;
    static constexpr std::size_t max_roster = 2048;  ///< observers included

private:
    struct Description;  ///< state_fields.cpp

    // One handler for each kind of command: roster.cpp, state_machine.cpp, polls.cpp, actions.cpp,
    // proposals.cpp, size.cpp, retiming.cpp, registry_changes.cpp.
    void take(std::uint64_t index, const Join& command, Effects& effects);
    void take(std::uint64_t index, const Leave& command, Effects& effects);
    void take(std::uint64_t index, OrderedMessage& message, Effects& effects, RunTail tail = {});
    void take(std::uint64_t index, OpenPoll& command, Effects& effects);
    void take(std::uint64_t index, const CastVote& command, Effects& effects);
    void take(std::uint64_t index, const ExpirePoll& command, Effects& effects);
    void take(std::uint64_t index, const CloseAction& command, Effects& effects);
    void take(std::uint64_t index, const CancelAction& command, Effects& effects);
    void take(std::uint64_t index, const Resize& command, Effects& effects);
    void take(std::uint64_t index, const FinishResize& command, Effects& effects);
    void take(std::uint64_t index, const Retime& command, Effects& effects);
    void take(std::uint64_t index, const FinishRetime& command, Effects& effects);
    void take(std::uint64_t index, const ChangeRegistry& command, Effects& effects);
    void take(std::uint64_t index, const EndLocks& command, Effects& effects);
    void take(std::uint64_t index, const SetProperties& command, Effects& effects);
    void take(std::uint64_t index, const RaiseLevel& command, Effects& effects);
    /// Returns the error for an entry that uses `feature` below the level that adds it.
    Error above_level(const std::string& feature) const;
    void take(std::uint64_t index, const RaiseEpoch& command, Effects& effects);
    void take(std::uint64_t index, const Expire& command, Effects& effects);
    void take(std::uint64_t index, const ControlMachine& command, Effects& effects);
    /// Records a new request of a member of the roster. For a duplicate, returns its effect
    /// instead.
    std::optional<Repeated> record_request(std::uint64_t index, MemberId from,
                                           const SeenRequests::Request& request);
    void store_commands(std::uint64_t index, const OrderedMessage& first, RunTail tail,
                        Effects& effects);
    // proposals.cpp
    void take_proposal(std::uint64_t index, OpenPoll& command, Effects& effects);
    /// Stores the command of a proposal that closes with `result`, if the outcome is yes.
    CommandStored decide_proposal(const Poll& poll, const PollClosed& result);
    void close_proposals_for(std::uint64_t index, std::string_view machine, Effects& effects);
    // client_sessions.cpp
    void take(std::uint64_t index, const OpenClient& command, Effects& effects);
    void take(std::uint64_t index, const CloseClient& command, Effects& effects);
    void change_for_client(std::uint64_t index, const ChangeRegistry& command, Effects& effects);

    registry::Outcome change_registry(std::uint64_t index, const ChangeRegistry& command,
                                      std::uint64_t session);
    void begin_session(MemberId member);
    void end_session(std::uint64_t index, MemberId member, Departure reason);
    void find_orphaned_locks();
    // attendance.cpp
    bool has_vote(const MemberRecord& member) const;
    void choose_electorate(const std::vector<std::string>& voters, Poll& poll) const;
    void track_arbiter_seats(const MemberRecord* before, const MemberRecord* after);

    std::optional<Error> find_problem_in(const OpenPoll& command) const;
    std::optional<Error> find_problem_in(const CastVote& command) const;
    std::optional<Error> find_problem_in(const CancelAction& command) const;
    std::optional<Error> find_problem_in(const Resize& command) const;
    std::optional<Error> find_problem_in_terms(const OpenPoll& command) const;
    void forget_past_actions(ActionClock clock, const Stamp& stamp);
    void settle(std::uint64_t index, const Poll& poll, Outcome outcome, Effects& effects);
    bool has_room_for(const MemberRecord& member) const;
    void close_polls_without(std::uint64_t index, const MemberRecord& gone, Effects& effects);
    void open_poll(std::uint64_t index, OpenPoll& command, std::optional<Proposal> proposal,
                   Effects& effects);
    void close_poll(std::uint64_t index, const Poll& poll, Outcome outcome, Effects& effects);
    void keep_result(PollClosed result);

    Founding founding_;
    std::uint64_t applied_ = 0;
    std::vector<MemberRecord> roster_;
    /// Up to max_roster durable members that left the roster, oldest first.
    std::vector<MemberRecord> departed_;
    /// The empty seats that a witness or tie-breaker held last. It never exceeds the empty seats.
    std::uint32_t empty_arbiter_seats_ = 0;
    std::uint16_t level_;
    std::uint64_t raised_epoch_ = 0;
    std::optional<Growing> growing_;
    std::optional<Retiming> retiming_;
    SeenRequests seen_requests_;
    base::RecyclingMap<PollId, Poll> polls_;
    base::RecyclingMap<PollId, Action> actions_;
    base::RecyclingMap<PollId, PollClosed> results_;
    base::RecyclingDeque<PollId> results_by_age_;  ///< the oldest first
    registry::Registry registry_;
    std::map<MemberId, std::uint64_t> sessions_;  ///< with which a member's nodes go
    std::uint32_t sessions_ever_ = 0;
    std::set<std::uint64_t> orphaned_locks_;
    Clients clients_;
    UserMachines user_machines_;
    /// Memory that apply() reuses for decoding. It is not state, and its data dangles between
    /// calls.
    ChangeRegistry last_change_;
};

/// The registry that another incarnation can begin with: without the nodes that go with members or
/// clients. `last`: the end of the log.
registry::Registry data_without_members(StateMachine machine, std::uint64_t last);

}  // namespace quorate::consensus
