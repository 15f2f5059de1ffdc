// Everything a group tells its component. Plain values; a handler or queue gets them in the order
// in which the member learned of them.
//
// Times: t_ns on CLOCK_MONOTONIC, sent_ns and received_ns on CLOCK_REALTIME, in nanoseconds (0 where
// the sender, or the receiver, has MemberOptions::timed_messages off).
// Where an event has `epoch` and `term`, they are a leader's FencingToken.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "quorate/elections.h"
#include "quorate/id.h"
#include "quorate/result.h"
#include "quorate/spec.h"

namespace [[gnu::visibility("default")]] quorate {

/// Bytes of a message, shared without a copy; immutable. Valid as long as a Payload refers to them.
class Payload {
public:
    Payload() = default;
    /// Copies `text` once.
    explicit Payload(std::string text) {
        auto owner = std::make_shared<const std::string>(std::move(text));
        view_ = *owner;
        owner_ = std::move(owner);
    }
    /// Refers to bytes that `owner` keeps alive.
    Payload(std::string_view view, std::shared_ptr<const void> owner)
        : view_(view), owner_(std::move(owner)) {}

    std::string_view view() const { return view_; }
    std::size_t size() const { return view_.size(); }
    std::string str() const { return std::string(view_); }
    const std::shared_ptr<const void>& owner() const { return owner_; }
    bool operator==(const Payload& other) const { return view_ == other.view_; }

private:
    std::string_view view_;
    std::shared_ptr<const void> owner_;
};

/// Numbers a component's requests to one group, from 1.
using RequestId = std::uint64_t;

/// Identifies one leadership. A later leader of the same group has a greater token. Tokens of two
/// groups are unrelated.
struct FencingToken {
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    auto operator<=>(const FencingToken&) const = default;
};

/// A small named value that a member shows beside its name.
struct Property {
    std::string name;
    std::string value;
    bool operator==(const Property&) const = default;
};

struct MemberInfo {
    MemberId id;
    std::string name;
    Role role = Role::member;
    bool voter = false;  ///< holds a seat
    bool alive = true;   ///< heard lately, as far as this member can tell
    std::vector<Property> properties = {};  ///< sorted by name
    std::string endpoint = {};  ///< the address at which the other members reach it
    /// In a GroupStatus: its disk is DiskState::stalled. A follower knows that only of itself and its leader.
    bool disk_stalled = false;
    bool operator==(const MemberInfo&) const = default;
};

struct Started { MemberId id; std::string name; std::string endpoint; };
struct Joined { IncarnationId incarnation; std::vector<MemberInfo> members; };
struct MemberJoined { MemberId id; std::string name; Role role = Role::member; };
/// A member's properties have changed (Group::set_property()). They are sorted by name.
struct MemberChanged { MemberId id; std::string name; std::vector<Property> properties; };
enum class Departure : std::uint8_t { left, lost };
struct MemberLeft { MemberId id; std::string name; Departure reason = Departure::left; };
/// A member leads. If it is this one, it may not act alone yet: LeaseChanged tells when it may. The
/// event may still come while this member leaves the group.
struct LeaderElected {
    MemberId leader;
    std::string name;
    std::uint64_t term = 0;
    std::uint64_t epoch = 0;
    IncarnationId incarnation;
    /// Why there was an election, as far as this member knows: `transfer` if leadership was handed on.
    ElectionTrigger trigger = ElectionTrigger::unknown;
};
struct LeaderLost { MemberId leader; std::uint64_t term = 0; std::uint64_t epoch = 0; };
/// This member may act alone from now on (`held`), or no longer. A lease begins when that of every former leader
/// has ended, and the component has dispatched all that they wrote. If a lease has ended before its dispatch, only its
/// end is reported. It can end at any later time, so call am_leader() before each act. A full queue never drops the end
/// of a reported lease. While a new replica or mirror catches up, am_leader() is false, but the lease does not end.
struct LeaseChanged { bool held = false; std::uint64_t epoch = 0; std::uint64_t term = 0; };
struct QuorumLost { std::uint32_t size = 0; std::uint32_t alive = 0; };
struct QuorumRegained { std::uint32_t size = 0; std::uint32_t alive = 0; };
struct Evicted { IncarnationId incarnation; };
/// This member has abandoned the incarnation `previous`, and has a new `id`.
struct GroupReset {
    IncarnationId previous;
    MemberId id;
    /// True if this member offers its registry and state machines to the next incarnation, which starts from the most
    /// up-to-date offer. Recent writes may be missing there, even acknowledged ones. If false, any write may be missing.
    bool carries_state = false;
};
struct StateRestored { std::uint64_t index = 0; std::vector<MemberInfo> members; };
/// How many seats the group has for its quorum, and how many of them living members hold, as this member sees
/// it. Told whenever one of the numbers changes while this member is in. A newcomer gets its seat some time
/// after its MemberJoined. Before you stop a member, wait until may_fail is 1 or more.
struct Seats {
    std::uint32_t seats = 0;     ///< how many there should be
    std::uint32_t voters = 0;    ///< held by members that are alive
    std::uint32_t may_fail = 0;  ///< how many of them may die now without the group losing its quorum
    bool operator==(const Seats&) const = default;
};
/// Another incarnation of this group has a leader too, and one of the two will end. The ids are equal if both members
/// of a pair have continued alone.
struct Split { IncarnationId incarnation; IncarnationId other; };
/// The event queue was full. Group::status() returns the current lease and members.
struct EventsLost { std::uint64_t count = 0; };

/// Unordered messages from that member to this one were lost on the way, or dropped as a former leader's
/// (MemberOptions::drop_stale_leader_messages), although their requests succeeded.
struct MessagesLost { MemberId from; std::uint64_t count = 0; };

/// A message to the group.
struct Message {
    MemberId from;
    Payload data;
    bool ordered = false;
    std::uint64_t index = 0;  ///< place in the log; ordered messages only
    std::int64_t sent_ns = 0;
    std::int64_t received_ns = 0;
    /// The sender led when it sent this; epoch and term are its fencing token. True for an ordered
    /// message only if it was sent by send_ordered_as_leader().
    bool from_leader = false;
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    /// The time from the sending to this dispatch; never negative. It is measured on the group clock, so it is right
    /// within about a round trip even if the wall clocks differ. It rests on the wall clocks in a leaderless group, with
    /// ActionClock::monotonic, and for a sender of 0.5.0. A receiver that has just started or is catching up takes the
    /// greater of the two ages. Without MemberOptions::timed_messages at the sender it counts from the arrival, and at
    /// the receiver it is 0.
    Duration age{};
};
struct MessageToLeader {
    MemberId from;
    Payload data;
    std::int64_t sent_ns = 0;
    std::int64_t received_ns = 0;
    Duration age{};  ///< as in Message
};
struct MessageToMember {
    MemberId from;
    bool from_leader = false;  ///< the sender led when it sent; epoch and term are its fencing token
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    Payload data;
    std::int64_t sent_ns = 0;
    std::int64_t received_ns = 0;
    Duration age{};  ///< as in Message
};

/// A member asks this one a question, and waits for Group::answer().
struct Question {
    QuestionId question;  ///< none: the library has answered it (MemberOptions::autoreply)
    MemberId from;
    Payload data;
};
/// News that a member published for the subscribers of its topic.
struct News {
    MemberId from;
    std::string topic;
    Payload data;
    std::int64_t sent_ns = 0;      ///< as in Message
    std::int64_t received_ns = 0;  ///< likewise
    Duration age{};                ///< likewise
};

enum class Subject : std::uint8_t { value, action };
struct VoteRequest {
    PollId poll;
    std::string topic;
    Voting kind = Voting::majority;
    Subject subject = Subject::value;
    Duration timeout{};
    MemberId requester;
    Duration at{};  ///< actions: the moment, as read on `clock`
    ActionClock clock = ActionClock::realtime;
    /// Empty unless the poll is a proposal (Replicated::propose()). Then it names the state machine, and `topic` is
    /// the command.
    std::string machine = {};
};
/// `lost`: the group was reset, or this member has fallen behind. It may then have missed a later result that overrules
/// this one, or the group no longer keeps the result. The poll may have passed at the other members.
enum class Outcome : std::uint8_t { yes, no, timeout, lost };
/// A result has no deadline. If the members must act within a time of the decision, use a timed action.
struct VoteResult {
    PollId poll;
    Outcome outcome = Outcome::lost;
    std::uint32_t yes_votes = 0;
    std::uint32_t no_votes = 0;
    std::uint32_t electorate = 0;
    std::uint64_t index = 0;  ///< the log entry that closed the poll; 0 when lost
    /// Actions: the members whose library voted no, because their clock's error is above the
    /// tolerance.
    std::vector<MemberId> unsynchronised = {};
    /// As in the VoteRequest. Empty if this member was never asked, because it was given a state in
    /// place of the log between the poll's opening and its end.
    std::string topic = {};
    /// This member's request that asked for the vote, if it has a result callback; otherwise 0.
    RequestId request = 0;
    /// Set if that request failed, or this member left before the poll closed. The outcome is then `lost`,
    /// `topic` is empty, and `poll` is none unless it was opened. After unknown_outcome the poll may have
    /// opened all the same, and then has a result of its own.
    std::optional<Error> error = {};
    /// True if the outcome is no because too few members could still vote yes to reach VoteOptions::min_yes, or to
    /// outweigh the absent members.
    bool min_yes_unreachable = false;
    /// The planned members or named voters that were absent and counted as not yes. They are not part of `electorate`.
    std::uint32_t absent = 0;
    /// The sorted names of the voters that had not voted when the poll closed, including absent named voters. Empty
    /// if the outcome is `lost`. A result from a snapshot has the start of the id for a voter that has left since.
    std::vector<std::string> undecided = {};
    bool yes() const { return outcome == Outcome::yes; }  ///< whether the group said yes
};

/// The moment of an agreed action, at a member that was present at its vote. Times on its clock. Unless an actuator has
/// run, a dispatch later than ActionOptions::tolerance gives ActionMissed instead.
struct ActionDue {
    PollId poll;
    std::string topic;
    Duration scheduled{};
    Duration actual{};  ///< when the library woke up for it
    Duration tolerance{};  ///< ActionOptions::tolerance, for a program that queues the event before it acts
    Duration lateness() const { return actual - scheduled; }  ///< how late the library woke up
};
/// This member could not act in time, or was absent during the vote, and has not acted.
/// `topic` is empty if that of VoteResult is.
struct ActionMissed {
    PollId poll;
    std::string topic;
    Duration scheduled{};
    std::string reason;  ///< a sentence
};
/// An agreed action was called off before its moment. `topic` is empty if that of VoteResult is.
struct ActionCancelled {
    PollId poll;
    std::string topic;
    Duration scheduled{};
};

/// What became of one part of a transaction on the registry.
struct PartDone {
    std::optional<Error> error;  ///< `rolled_back`: another part has failed
    std::string path = {};       ///< of the node that was made, with its number if it has one
    std::uint32_t version = 0;   ///< the node's version now
    std::uint64_t created_at = 0;  ///< Node::created_at()
    bool ok() const { return !error.has_value(); }  ///< whether the part was done
};

/// The outcome of one request, exactly once for each accepted one.
struct RequestDone {
    RequestId request = 0;
    std::optional<Error> error;
    std::uint64_t index = 0;  ///< send_ordered: place in the log
    PollId poll;              ///< request_vote, request_action, Replicated::propose(): the poll's id
    Payload data = {};        ///< ask: the answer; Replicated::submit(): the reply
    std::vector<PartDone> parts = {};  ///< registry: one for each part of the transaction, if it was decided
    /// Replicated::submit_once(): the number had been applied before, so this request had no effect.
    bool repeated = false;
    bool ok() const { return !error.has_value(); }  ///< whether the request was done
};

/// The group refuses this member for good; the sentence names the difference. Left follows.
struct Refused { std::string reason; };
/// For the people who run this member, about keys and tokens: who was refused and why, which key
/// files are unusable, and so on. The same sentence comes at most once a minute, and at most ten
/// sentences a minute in all.
struct SecurityNotice { std::string sentence; };
/// A durable member asked for a replay (MemberOptions::replay_from): ordered messages come again,
/// beginning at this index, and new ones follow. The index is later than the one asked for if the log has
/// been cut.
struct Replay { std::uint64_t from = 0; };
/// The state of a durable member's disk. `failed`: it can't be written to. Left follows, since nobody could
/// rely on what this member says. `full`: the member takes no part in the group's decisions until there is
/// room. `stalled`: a write has been pending for 5 s. The member still follows or leads, but cannot vote or store entries.
enum class DiskState : std::uint8_t { failed, full, usable, stalled };
/// The disk was usable until now, or is usable again.
struct DiskChanged { DiskState state = DiskState::usable; std::string sentence; };
/// The last event.
struct Left {};

using Event = std::variant<Started, Joined, MemberJoined, MemberLeft, LeaderElected, LeaderLost,
                           QuorumLost, QuorumRegained, Evicted, GroupReset, StateRestored, Split,
                           EventsLost, Message, MessageToLeader, MessageToMember, VoteRequest,
                           VoteResult, RequestDone, Refused, Left, ActionDue, ActionMissed,
                           ActionCancelled, SecurityNotice, Seats, MessagesLost, Question,
                           MemberChanged, News, Replay, DiskChanged, LeaseChanged>;

std::string_view to_string(Role role);
std::string_view to_string(Voting kind);
std::string_view to_string(Subject subject);
std::string_view to_string(Outcome outcome);
std::string_view to_string(ActionClock clock);
std::string_view to_string(Departure reason);
std::string_view to_string(DiskState state);

/// A member's part in its group.
enum class State : std::uint8_t { follower, candidate, leader, learner, standby, observer, witness, outside };
std::string_view to_string(State state);

/// How late the group's worker was: some tens of microseconds on a machine that keeps up. Elections
/// take a lateness of a heartbeat or more into account.
struct Lateness {
    Duration last{};      ///< at its last deadline
    Duration greatest{};  ///< at any deadline since this member joined
    bool operator==(const Lateness&) const = default;
};

/// What this member knew of its group at one moment.
struct GroupStatus {
    MemberId id;
    State state = State::outside;
    MemberId leader;  ///< none: no leader known
    std::uint64_t term = 0;
    std::uint64_t epoch = 0;
    IncarnationId incarnation;  ///< none while outside
    std::uint64_t commit_index = 0;
    std::vector<MemberInfo> members;
    std::string endpoint;
    std::uint32_t size = 0;  ///< of the deployment, as agreed; while outside, as this member came with
    bool lease = false;   ///< am_leader() at the time of asking
    bool quorum = false;
    Lateness loop_lateness;
    std::uint32_t may_fail = 0;  ///< as in Seats
    std::string beacon_problem;  ///< why the beacon doesn't work; empty while it does, or is off
    /// With `lease`: it doesn't run out before this time. Each heartbeat moves that on. Handing leadership
    /// on ends it sooner (but see MemberOptions::keeps_lease), and so do a suspension of the machine and a
    /// faster timing (Group::retime()).
    std::chrono::steady_clock::time_point lease_until = {};
    bool disk_full = false;  ///< DiskState::full: this member takes no part in decisions
    /// The timing that this member uses now; empty until it has started.
    std::optional<Timing> timing = {};
    /// With MemberOptions::waits_for_resign, on the leader: the member of higher priority that takes over once the
    /// component resigns. None if there is no such member.
    MemberId successor = {};
    /// The reason that this member cannot found or join the group, and the next step. Empty if it has joined, or only
    /// waits for other members to start.
    std::string join_problem = {};
    bool disk_stalled = false;  ///< DiskState::stalled
    /// How far this member's wall clock is ahead of the majority's. Empty until it is measured, and with the clocks
    /// `group` and `monotonic`.
    std::optional<Duration> clock_offset = {};
    Duration clock_offset_error{};  ///< bounds the error of that measurement
    /// What this member waits for, and the next step. Equals `join_problem` if that is set. Empty once it has
    /// joined and has a leader, unless a replica or mirror has failed, or it has led without the lease for election_max.
    /// While the member is leaving, it names the successor for which a slow hand-over waits, or is empty.
    std::string waiting_for = {};
    /// The name and endpoint of a member that holds the lease of another group with this group's name; empty if this
    /// member has met none within the last seconds. Two components may then act as the leader.
    std::string other_leader = {};
    /// The group's protocol level. 0 before the member has joined, and in a leaderless group.
    std::uint16_t protocol_level = 0;
    /// The oldest supported release that can open the group's data, so that all members can return to it, such as
    /// "0.5.0". Empty if `protocol_level` is 0, or newer than this member supports.
    std::string oldest_release = {};
    /// The names of the members whose authorized keys differ from this member's. A key that any member authorizes has
    /// access to the group. With more than 16 members, only the leader compares all.
    std::vector<std::string> keys_differ = {};
    bool pair = false;  ///< GroupSpec::pair
    /// In a pair: the other voter's name, if it has been silent for election_max or blocks the pair with a disk that is
    /// full or has hung for 20 s, and this member may continue alone. Otherwise empty. Switch that machine off, then
    /// call Group::continue_alone().
    std::string silent_peer = {};
    /// True if the lease holder's component has made no call for 10 s, and states no MemberOptions::component_timeout.
    /// It may be busy or hung, and keeps the lease. The holder's followers report that too.
    bool silent_holder = false;
    bool operator==(const GroupStatus&) const = default;
};

}  // namespace quorate
