// Every frame that members exchange, as plain values. Encoded with Cap'n Proto (schema/wire.capnp).
//
// Every frame names its group, incarnation, sender and receiver (rule 3), so a reused port, a
// former life or another group can't be taken for the real thing. Values; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "base/block_version.h"
#include "base/majority_time.h"
#include "base/public_key.h"
#include "base/recycling.h"
#include "consensus/state_machine.h"
#include "quorate/budget_status.h"
#include "quorate/elections.h"
#include "quorate/events.h"
#include "quorate/machine_status.h"
#include "quorate/path_status.h"
#include "quorate/polls.h"
#include "quorate/transfer_status.h"
#include "raft/messages.h"
#include "registry/changes.h"
#include "registry/pages.h"
#include "registry/path.h"

namespace quorate::wire {

inline constexpr std::uint16_t protocol_version = 1;

/// On every frame.
struct Header {
    base::RecyclingString group;  ///< TYPE.INSTANCE; Inspect alone may name none
    IncarnationId
        incarnation;  ///< none: the sender is outside, or the frame is about no incarnation
    MemberId sender;
    MemberId receiver;  ///< none: whoever answers at the endpoint (Hello, Beacon and Inspect alone)
    std::uint64_t run = 0;  ///< the how many-th start of a durable member; 0: it is volatile
    std::uint64_t receiver_run = 0;  ///< likewise, as its sender knows it; of an Append that
                                     ///< goes to several: of one of them
    std::uint32_t token = 0;         ///< base::Start::token of `run`
    bool reads_packed = false;       ///< Release 0.5.0 packs ballots only for a peer that sets it.

    base::Start start() const { return {run, token}; }
};

/// How a member introduces itself.
struct Introduction {
    std::string name;
    std::string endpoint;
    Role role = Role::member;
    std::uint16_t level = consensus::newest_roster_level;  ///< MemberRecord::level
    /// The application that the member belongs to, or empty. Not part of a roster record.
    std::string application = {};
    /// True if `application` is a peer's, because the member has no MemberOptions::application.
    bool is_adopted = false;
};

/// How far a member's log has come. The greater one holds all that was committed of the smaller.
struct LogEnd {
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    std::uint64_t index = 0;
    /// The epoch of the fencing tokens, which exceeds `epoch` after a split has been won. The order
    /// ignores it, because heirs must agree on that with release 0.5.0, which sends 0.
    std::uint64_t token_epoch = 0;
    auto operator<=>(const LogEnd& other) const {
        return std::tie(epoch, term, index) <=> std::tie(other.epoch, other.term, other.index);
    }
    bool operator==(const LogEnd& other) const { return std::is_eq(*this <=> other); }
};

/// `current` once all members of a leader's roster have reported their Seniority. Only older
/// processes (group/membership/older_peers.h) state `mixed`.
enum class Versions : std::uint8_t { unknown, current, mixed };
/// A lease holder's statement about a split between its incarnation and the receiver's.
enum class Verdict : std::uint8_t {
    none,
    stays,     ///< The receiver's incarnation must end.
    concedes,  ///< The receiver's lease holder may state `stays`.
};
/// The rule that chooses the survivor of a split (group/membership/ranking.h).
enum class Ground : std::uint8_t { date, size, kept_quorum, recovery, data, age };

/// Decides which incarnation survives a split. All zeros if the sender is in no incarnation.
struct Seniority {
    base::Nanos age{};      ///< See group/membership/age_tracker.h.
    base::Nanos led_for{};  ///< See group/membership/age_tracker.h.
    std::uint32_t size = 0;
    Versions versions = Versions::unknown;
    Verdict verdict = Verdict::none;
    Ground ground = Ground::date;  ///< of `verdict`
    /// True if a resize to a larger size is pending, or the sender is configured with such a size.
    bool grows = false;
    /// True if the incarnation would end for a survivor's state (group/membership/adoption.h).
    bool adopts = false;
    /// The state that the incarnation has carried over, if the sender knows of one.
    std::optional<LogEnd> origin = {};
    bool operator==(const Seniority&) const = default;
};

/// What a member knows of the incarnation it is in; all none or 0 while outside.
struct Standing {
    IncarnationId incarnation;
    std::uint64_t epoch = 0;
    bool quorum = false;  ///< the sender hears a majority
    MemberId leader;
    std::string leader_endpoint;
    bool lease = false;    ///< the sender is the leader and its lease holds at this moment
    bool company = false;  ///< of a leaderless group, which has no incarnation: not alone
    /// Inside, the size that the group is growing to; outside, the one that this member had before
    /// a growth that it has not seen agreed. 0: none.
    std::uint32_t other_size = 0;
    bool only_joins = false;  ///< others have its data: it founds no group
    /// Of a durable group: nobody has said anything in its incarnation, as far as the sender knows.
    bool unused = false;
    /// The sender keeps the registry for the next incarnation, as it was there.
    std::optional<LogEnd> inheritance = {};
    /// consensus::Founding::retimings of the timing that the sender goes by, also outside.
    std::uint32_t retimings = 0;
    /// The time since the sender started, if it has not yet been in an incarnation. Otherwise 0.
    std::uint32_t uptime_ms = 0;
    /// The epoch of the incarnation's fencing tokens, which may exceed `epoch`. 0 before the first
    /// commit.
    std::uint64_t token_epoch = 0;
    bool recovered = false;  ///< True if `quorate recover` created the incarnation.
    bool empty = false;  ///< True if the group is durable and the sender has no application data.
    /// Set in every reply, and in a Hello to a peer outside the roster.
    std::optional<Seniority> seniority = {};
    std::uint64_t keys_digest = 0;  ///< io::Transport::keys_digest(); also set while outside
    /// The newest protocol level that the sender supports; 0 if that is below 7. Also set while
    /// outside, like `tie_breaker`.
    std::uint16_t newest_level = 0;
    bool tie_breaker = false;  ///< MemberOptions::tie_breaker
    std::uint16_t level = 0;   ///< The incarnation's protocol level. Only release 0.5.0 reads it.
    /// True in a leader's last Hello if its incarnation ends to adopt a survivor's state.
    bool dissolves = false;
};

/// Another member's endpoint, passed on: one living contact is enough.
struct Contact {
    MemberId id;
    std::string endpoint;
    base::PublicKey key = {};  ///< a hint; none where members are not authenticated
};

/// Whether a member takes another's data directory for a copy.
enum class Objection : std::uint8_t {
    none,
    suspected,  ///< It conflicts with a start that the group may yet reject.
    confirmed,  ///< It conflicts with a start that is committed, or that the lease holder accepted.
};

/// Lets durable members recognize copies of data directories.
struct Provenance {
    std::vector<std::uint32_t>
        tokens;             ///< the sender's base::Lineage::tokens; if empty, no field is sent
    bool admitted = false;  ///< True if the group has committed the sender's current start.
    Objection objection = Objection::none;  ///< to the receiver of a HelloReply
    /// The commit index and the terms up to it: with an objection, or from a lease holder to a
    /// member that only joins.
    raft::Index commit = 0;
    raft::TermHistory terms = {};
    /// From a lease holder to a member that only joins: how many entries up to `commit` are on the
    /// disk of no live member that stores data.
    raft::Index unstored = 0;
};

/// "Who is there?" To an endpoint, whoever is behind it.
struct Hello {
    Introduction self;
    Standing standing;
    GroupSpec spec;
    std::uint64_t nonce = 0;  ///< comes back in the answer, and so proves it fresh
    std::vector<Contact> contacts;
    Provenance provenance = {};
};
struct HelloReply {
    Introduction self;
    Standing standing;
    GroupSpec spec;
    std::uint64_t nonce = 0;
    std::vector<Contact> contacts;
    Provenance provenance = {};
};

/// Founding (rule 2): shall we?
struct FoundingProposal {
    IncarnationId founding;  ///< the fresh incarnation's id
    GroupSpec spec;
    std::vector<Contact> invited;
    base::Nanos sent{};  ///< proposer's Moment::elapsed; comes back
};
struct FoundingAck {
    IncarnationId founding;
    bool accepted = false;
    bool waiting = false;  ///< within the wait after its start: counts only if all N accept
    std::uint64_t highest_epoch = 0;
    Introduction self;
    base::Nanos sent{};
    std::uint32_t wall_seconds = 0;  ///< the sender's CLOCK_REALTIME
};
/// It is founded: the state at index 0.
struct FoundingDone {
    consensus::Founding founding;
    bool by_all = false;  ///< all N acknowledged: nobody needs to wait any more
};

/// "Let me in." To any member; again until the state arrives.
struct JoinRequest {
    Introduction self;
    GroupSpec spec;
    std::uint64_t nonce = 0;
    /// MemberOptions::tie_breaker. The request repeats it, because it can overtake the Hello.
    bool tie_breaker = false;
};
struct JoinReply {
    enum class Answer : std::uint8_t {
        pending,    ///< under way: wait for the state
        redirect,   ///< ask the leader at leader_endpoint
        no_leader,  ///< ask again later
        refused,    ///< for good; `reason` says why
    } answer = Answer::pending;
    MemberId leader;
    std::string leader_endpoint;
    std::string reason;
    std::uint64_t nonce = 0;
    /// The kind of `reason`.
    enum class Refusal : std::uint8_t { unstated, other, group_full, spec, timing, witnesses };
    Refusal refusal = {};
};

/// The group's own time, from its leader to one follower (group/voting/group_clock.h).
struct Tick {
    base::Nanos told{};     ///< group time when the frame left
    base::Nanos strayed{};  ///< GroupTime::strayed
    base::Nanos asked{};    ///< the follower's raw clock when it sent its last answer
    base::Nanos heard{};    ///< group time when that came; 0: there is none
    std::optional<base::ClockMedian> median = {};    ///< of the wall clocks, relative to group time
    ActionClock wall_clock = ActionClock::realtime;  ///< the clock that `median` describes
    bool operator==(const Tick&) const = default;
};
/// A member's estimate of the group clock, for a candidate or leader that may not know it.
struct ClockReport {
    base::Nanos time{};
    base::Nanos error{};
    base::Nanos strayed{};
    /// The term of the leader whose clock was measured, or 0 if only the lower bound is valid.
    raft::Term term = 0;
    bool operator==(const ClockReport&) const = default;
};
/// One member's wall clock, measured against the group clock.
struct WallSample {
    base::Nanos offset{};  ///< the wall clock minus group time
    base::Nanos error{};
    base::Nanos strayed{};  ///< GroupTime::strayed, which identifies the group clock
    ActionClock clock = ActionClock::realtime;
    bool is_trusted = true;  ///< false if the member knows that it has no time service
    base::Nanos bound{};     ///< how far the clock may be off without a fault; 0 if not stated
    bool operator==(const WallSample&) const = default;
};
/// A Raft message of the frame's incarnation, with the timestamps that measure the clocks.
struct RaftFrame {
    raft::Message message;
    std::optional<Tick> tick = {};  ///< of an Append
    base::Nanos raw{};              ///< of an AppendReply: the sender's Moment::raw; 0: not told
    std::optional<ClockReport> clock = {};  ///< of an ElectionReply or AppendReply
    std::optional<WallSample> wall = {};    ///< of an AppendReply
    /// Of an AppendReply: the part of the time since AppendReply::sent that was not spent on the
    /// network, but for example on a disk write. 0 if not reported.
    base::Nanos held_for{};
    static constexpr base::Nanos held_for_unit = std::chrono::microseconds(100);
    /// Of an Append: its ballots travel packed. The encoder ignores this unless is_worth_packing().
    bool is_packed = false;
};

/// A command for the leader to append, on behalf of the sender.
struct Proposal {
    std::uint64_t request = 0;
    Payload command;
    /// If not empty, `command` is the stored() of a run of ordered messages, this is its starts(),
    /// and `request` is that of the first. The owner of `command` keeps it alive. Only a peer that
    /// reads flat frames understands it.
    std::string_view starts = {};
};
/// What the sender had for the leader in one turn, in its order; one at least.
struct Proposals {
    std::vector<Proposal, base::RecyclingAllocator<Proposal>> each;
};
/// Not appended, and why. Of what was appended, the proposer learns from its own copy of the log.
struct ProposalReply {
    std::uint64_t request = 0;
    ErrorCode error = ErrorCode::internal;
    std::string reason = {};  ///< If not empty, the error message.
};

/// Asks the leader what is decided. It answers once a quorum has confirmed that it still leads.
struct Sync {
    std::uint64_t round = 0;
    raft::HeldEntry confirmation = {};  ///< Raft::confirmation()
};
struct SyncReply {
    std::uint64_t round = 0;  ///< as asked
    std::uint64_t index = 0;  ///< up to there it was decided
};

/// Asks the leader to confirm the sender's session, with which its locks go
/// (group/sessions/member_sessions.h).
struct KeepSession {
    base::Nanos asked{};  ///< Moment::elapsed of the sender
};
struct SessionKept {
    base::Nanos asked{};                ///< as asked
    std::uint64_t session = 0;          ///< consensus::StateMachine::sessions()
    base::Nanos left{};                 ///< so long from then on no lock of it is given to another
    std::uint64_t lock_removed_at = 0;  ///< registry::Registry::lock_removed_at() on the leader
};

/// Tells the leader whom of the clients that it serves the sender has heard
/// (group/sessions/client_proxy.h), and asks it to confirm that their sessions go on.
struct KeepClients {
    base::Nanos asked{};                  ///< Moment::elapsed of the sender
    std::vector<std::uint64_t> sessions;  ///< at most consensus::Clients::most
};
struct ClientsKept {
    base::Nanos asked{};                  ///< as asked
    std::vector<std::uint64_t> sessions;  ///< none of them ends before its timeout from then on
};

/// Subscribes to a mirror, and acknowledges its blocks up to `newest`.
struct MirrorRequest {
    base::RecyclingString name;
    base::BlockVersion newest;
    std::uint32_t capacity = 0;
    base::Nanos sent{};  ///< Moment::elapsed at the sender
    /// If nonzero, a receiver that has reached this term states its newest version.
    std::uint64_t query_term = 0;
    bool takes_pieces = false;  ///< Release 0.5.0 paces blocks only if this is set.
    std::uint16_t piece = 0;    ///< If nonzero, acknowledges the pieces up to MirrorBlock::piece.
};
struct MirrorBlock {
    base::RecyclingString name;
    base::BlockVersion version;
    base::Nanos published{};  ///< a lower bound, as Moment::elapsed at the receiver
    std::uint32_t size = 0;
    Payload data;  ///< the bytes from `offset`; empty if `size` exceeds the receiver's capacity
    /// If nonzero, this is no block, but the response to that MirrorRequest::query_term.
    std::uint64_t query_term = 0;
    /// True in a response if the sender is the leader of `query_term` and the voters have
    /// confirmed that none has a block newer than `version`. The requester need not query them.
    bool is_newest = false;
    std::uint32_t offset = 0;
    std::uint16_t piece = 0;  ///< If nonzero, the receiver acknowledges this number at once.
};

/// An application message.
struct AppMessage {
    enum class Address : std::uint8_t {
        group,
        leader,
        member,
        question,
        answer,
        news  ///< its topic stands before the data
    } address = Address::group;
    std::int64_t sent_ns = 0;
    Payload data;
    std::uint32_t question = 0;  ///< questions and answers: its number, given by who asks
    std::uint64_t stamp = 0;     ///< group::message_stamp()
};
using AppMessageList = std::vector<AppMessage, base::RecyclingAllocator<AppMessage>>;
/// What one member has for another at one moment, in the order in which it was sent: a frame for
/// each would cost more than what is in it. Without messages it only tells `before`.
struct AppMessages {
    std::uint64_t sequence = 0;  ///< grows with each frame of this kind that the sender makes
    bool from_leader = false;
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    AppMessageList messages;
    std::uint64_t before = 0;  ///< messages that the sender had for this receiver before this frame
    std::uint32_t filter_query = 0;  ///< If nonzero, requests the receiver's TopicFilter.
};

/// A step in the lease of a subscriber's filter to a publisher (group/messages/topic_filters.h).
struct TopicFilter {
    static constexpr std::size_t max_prefixes = 1024;
    enum class Step : std::uint8_t { grant, revoke, confirm } step = Step::grant;
    /// A grant repeats AppMessages::filter_query, and a confirmation the revocation's number.
    std::uint64_t number = 0;
    base::RecyclingVector<std::uint32_t> hashes = {};  ///< of a grant: one per subscribed prefix
};

/// Requests a piece of the state that the receiver offers (group/membership/state_fetch.h).
struct StateRequest {
    LogEnd as_of;
    std::uint64_t offset = 0;
    std::uint32_t bytes = 0;
};
struct StatePiece {
    LogEnd as_of;
    std::uint64_t offset = 0;
    std::uint64_t size = 0;  ///< of the whole snapshot
    Payload data = {};
};

/// Leaderless groups: all that the sender shows beside its name.
struct Properties {
    std::vector<Property> all;
};

/// The sender is leaving for good; its id will not come back.
struct Farewell {
    std::uint64_t term = 0;
    bool clean = false;          ///< true if the remaining members should keep the registry
    std::uint64_t messages = 0;  ///< the final value of AppMessages::before
};

/// On the beacon address: a hint where to say Hello.
struct Beacon {
    Introduction self;
    Standing standing;
    base::PublicKey key = {};               ///< a hint; none where members are not authenticated
    std::vector<std::string> also_at = {};  ///< the sender's MemberOptions::also_advertise
};

/// The answer to a Hello whose sender has not proven that it knows the deployment's token, or
/// has a read-only key.
struct OtherDeployment {
    std::uint64_t nonce = 0;  ///< the Hello's
    bool read_only = false;   ///< true if the reason is the key
};
/// A question from outside the group, to whoever answers at an endpoint. Its header names no
/// receiver and may name no group, and its sender is no member.
struct Inspect {
    enum class Subject : std::uint8_t {
        status,
        elections,
        registry,
        change,
        polls,
        continue_alone,
        transfer
    } subject = Subject::status;
    std::uint64_t nonce = 0;  ///< comes back
    std::string reply_to;     ///< an endpoint
    // registry: a page of its nodes
    std::string path = {};
    std::uint32_t levels = 0;  ///< how many below it
    std::string after = {};    ///< the last that was read; empty: from the beginning
    std::uint64_t view = 0;    ///< what is asked for with one number is answered from one moment
    bool paced = false;        ///< the member may shorten pages to suit the link
    // change
    std::vector<registry::Part> parts = {};
    /// If nonzero, a read of the registry must be linearizable, and may wait this long for the
    /// leader.
    std::uint32_t sync_within_ms = 0;
    std::uint32_t max_data_bytes = registry::all_data;  ///< for each node at or below `path`
    /// The subtrees to read after `path`, as far as the page has room.
    std::vector<registry::Subtree> further = {};
    bool continues = false;     ///< a later request of this view will name more subtrees
    MemberId transfer_to = {};  ///< for `transfer`: the next leader, or none for the best voter

    static constexpr std::size_t max_further = 1024;
};
struct RegistryNode {
    std::string path;
    Payload data;
    std::uint32_t version = 0;
    bool ephemeral = false;
    std::uint64_t created_at = 0;
    std::uint64_t changed_at = 0;
    std::int64_t created_ms = 0;
    std::int64_t changed_ms = 0;
    std::uint64_t children = 0;       ///< how many it has
    bool withheld = false;            ///< `data` isn't here: not everybody may read it
    std::uint64_t children_at = 0;    ///< when one came or went last
    std::uint32_t omitted_bytes = 0;  ///< the size of the data beyond the requested limit
};
/// In the order of their paths, part by part: each behind its parent.
struct RegistryPage {
    static constexpr std::size_t most_nodes = 1024;
    static constexpr std::size_t max_bytes = std::size_t{256} << 10;  ///< one node may exceed it
    std::vector<RegistryNode> nodes;
    bool more = false;
    std::uint64_t changed_at = 0;  ///< grows with each change of the whole registry
    bool synced = false;           ///< true if the member has honoured Inspect::sync_within_ms
    /// The number of requested subtrees that are complete.
    std::uint32_t finished = 0;
};
/// A member that takes no part in the group (quorate::MissingMember).
struct Absentee {
    std::string name;
    std::string endpoint;
    std::string problem = {};
};
/// See InspectedStatus::missing and InspectedStatus::missing_members.
struct Attendance {
    std::uint32_t missing = 0;
    std::vector<Absentee> known = {};
};
// These limits keep a status response within the size of a frame.
inline constexpr std::size_t max_listed_budgets = 64;
inline constexpr std::size_t max_listed_holders = 2000;  ///< of all budgets together
struct Inspection {
    std::uint64_t nonce = 0;
    std::string name;  ///< of the member that answers; its id is the header's sender
    std::variant<GroupStatus, std::vector<ElectionRecord>, RegistryPage, RequestDone,
                 std::vector<PollRecord>>
        answer;
    std::vector<MachineStatus> machines = {};    ///< accompanies a GroupStatus
    std::vector<PathStatus> paths = {};          ///< accompanies a GroupStatus
    std::string datagram_problem = {};           ///< accompanies a GroupStatus
    std::vector<TransferStatus> transfers = {};  ///< accompanies a GroupStatus
    std::string key_file = {};                   ///< accompanies a GroupStatus
    std::optional<Attendance> attendance = {};   ///< accompanies a GroupStatus
    std::vector<BudgetStatus> budgets = {};      ///< accompanies a GroupStatus
};

using Body = std::variant<Hello, HelloReply, FoundingProposal, FoundingAck, FoundingDone,
                          JoinRequest, JoinReply, RaftFrame, Proposals, ProposalReply, AppMessages,
                          Farewell, Beacon, OtherDeployment, Inspect, Inspection, Sync, SyncReply,
                          KeepSession, SessionKept, Properties, KeepClients, ClientsKept,
                          MirrorRequest, MirrorBlock, TopicFilter, StateRequest, StatePiece>;

struct Frame {
    Header header;
    Body body;
};

}  // namespace quorate::wire
