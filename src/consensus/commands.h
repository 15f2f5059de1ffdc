// What a group writes into its log, as plain values, and their encoding.
//
// Encoded with Cap'n Proto (schema/log.capnp, versioned). decode() trusts nothing: it returns an
// error for anything that is not a whole, valid command within the limits. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/payload_list.h"
#include "base/start.h"
#include "base/time.h"
#include "consensus/clients.h"
#include "consensus/levels.h"
#include "consensus/machine_commands.h"
#include "quorate/events.h"
#include "quorate/id.h"
#include "quorate/result.h"
#include "registry/changes.h"

namespace quorate::consensus {

/// What the roster knows of a member.
struct MemberRecord {
    MemberId id;
    std::string name;      ///< 1 to 64 printable characters
    std::string endpoint;  ///< tcp://HOST:PORT
    Role role = Role::member;
    std::vector<Property> properties = {};  ///< sorted by name
    std::uint64_t run = 0;  ///< the how many-th start of a durable member; 0: it is volatile
    std::uint16_t level = newest_roster_level;  ///< the newest that it understands
    std::uint32_t token = 0;                    ///< base::Start::token of `run`

    base::Start start() const { return {run, token}; }
    bool operator==(const MemberRecord&) const = default;
};
/// Returns the property that marks a tie-breaker.
Property tie_breaker_property();
bool is_tie_breaker(const MemberRecord& member);
inline constexpr std::size_t max_properties = 16;
/// Within the limits of its name and value.
bool is_property(const Property& property);

/// Enters the roster. Of a member that is in it already: updates its endpoint. One that has started
/// again begins a new session, and has nothing left of the former one.
struct Join {
    MemberRecord member;
};
/// The number of unreplicated messages that a member has sent to one run of a receiver.
struct SentCount {
    MemberId receiver;
    std::uint64_t receiver_run = 0;
    std::uint64_t messages = 0;
};
/// Leaves the roster: said by itself (left), or found out by the leader (lost). Frees no seat.
struct Leave {
    MemberId member;
    Departure reason = Departure::left;
    std::uint64_t run = 0;             ///< the run of `member` that `sent` refers to
    std::vector<SentCount> sent = {};  ///< lets receivers detect the loss of the last messages
};
/// An ordered message.
struct OrderedMessage {
    MemberId from;
    std::uint64_t request =
        0;  ///< the proposer's number for it; applied once, however often it comes
    std::int64_t sent_ns = 0;  ///< CLOCK_REALTIME at the sender
    Payload data;
    std::uint64_t settled_below = 0;  ///< the proposer waits for none of a lower number any more
    bool again = false;  ///< asked for once more, out of turn; else it comes in turn or not at all
    bool as_leader = false;  ///< its sender led in the entry's term
    /// True if `data` is an AddressedCommand. `sent_ns` is then the leader's time.
    bool for_machine = false;
    /// True if the sender is an observer that reports the command as successful only once a full
    /// member has confirmed it (UserMachine::Control::provisional).
    bool provisional = false;
    std::uint64_t stamp = 0;  ///< group::message_stamp(), which has 48 bits
};
/// The time by a leader's clock, which may be off by its error: no earlier than the one, no later
/// than the other. A clock that nobody vouches for says nothing.
struct Stamp {
    base::Nanos earliest = base::long_ago;
    base::Nanos latest = base::never;
    base::Nanos strayed{};  ///< by the group's own clock: base::GroupTime::strayed
    bool operator==(const Stamp&) const = default;
};
/// When an action is to be done, and how exactly (rule 9).
struct ActionTerms {
    base::Nanos at{};
    base::Nanos tolerance{};
    base::Nanos margin{};
    ActionClock clock = ActionClock::realtime;
    base::Nanos strayed{};  ///< the requester's base::GroupTime::strayed, to which `at` refers
    /// True if a member with a wall clock requested the action with a delay. The members' clocks
    /// then only have to agree, and `clock` may be the group clock.
    bool is_relative = false;
    base::Nanos origin{};  ///< converts a time on `clock` to the requester's own clock
    /// Returns the scheduled time as components see it.
    base::Nanos shown_at() const { return at + origin; }
    /// Whether what is in the log at `stamp` is there in time, for certain.
    bool leaves_time(const Stamp& stamp) const { return stamp.latest < at - margin; }
    /// Whether, for certain, nobody will act any more who has not by now.
    bool is_past(const Stamp& stamp) const { return at + tolerance < stamp.earliest; }
    bool operator==(const ActionTerms&) const = default;
};
/// The extra fields of a *proposal*, which is a poll on a command for a user state machine.
struct ProposalTerms {
    std::string machine;
    std::int64_t timestamp_ns = 0;    ///< the leader's CLOCK_REALTIME
    std::uint64_t settled_below = 0;  ///< as in OrderedMessage
    bool again = false;               ///< as in OrderedMessage
    bool provisional = false;         ///< as in OrderedMessage
};
/// When the leader appended a poll, on the clocks that a later leader can read.
struct PollStart {
    base::Nanos group_time{};
    base::Nanos strayed{};   ///< base::GroupTime::strayed; 0 if the leader had no group time
    base::Nanos realtime{};  ///< a lower bound on the true time; 0 if none is known
};
/// Asks for a vote (rule 8).
struct OpenPoll {
    PollId poll;
    MemberId requester;
    std::uint64_t request = 0;
    std::string topic;
    Voting kind = Voting::majority;
    base::Nanos timeout{};
    std::optional<ActionTerms> action = {};
    Stamp stamp = {};  ///< actions: the leader's, on their clock
    std::uint32_t min_yes = 0;
    /// The planned members that count as not yes. If it is not 0, Attendance has set `min_yes`.
    std::uint32_t absent = 0;
    std::optional<ProposalTerms> proposal = {};  ///< set if `topic` is a command; excludes `action`
    std::optional<PollStart> start = {};         ///< a leader of release 0.5.0 sets none
    std::vector<std::string> voters = {};  ///< VoteOptions::voters, sorted; needs level_of_voters
};
struct CastVote {
    PollId poll;
    MemberId voter;
    bool yes = false;
    bool unsynchronised = false;  ///< a no of the library, for the sake of the voter's clock
    bool abstains = false;        ///< the command is no vote, and only sets Poll::Ballot::abstains
};
/// The leader's deadline entry: closes the poll if it is still open.
struct ExpirePoll {
    PollId poll;
};

/// The leader's: an action has its yes, and this is the time.
struct CloseAction {
    PollId poll;
    Stamp stamp = {};
};
/// Calls an action off.
struct CancelAction {
    PollId poll;
    MemberId requester;
    std::uint64_t request = 0;
    Stamp stamp = {};
};

/// Asks for another size of the group (rule 1). A smaller one holds at once; a greater one once the
/// leader says so, which it does when every member in the roster has this entry.
struct Resize {
    MemberId requester;
    std::uint64_t request = 0;
    std::uint32_t size = 0;  ///< 1 to 1000
};
/// The leader's: every member that was in the roster at `judged` has acknowledged the greater size.
struct FinishResize {
    std::uint64_t since = 0;   ///< index of the Resize
    std::uint64_t judged = 0;  ///< index
};

/// Asks for another timing, which holds from this entry on (docs/internals/leases.md, Retiming).
struct Retime {
    MemberId requester;
    std::uint64_t request = 0;
    Timing timing;
};
/// The leader's: the leases that were given before the timing became faster have run out.
struct FinishRetime {
    std::uint64_t since = 0;  ///< index of the Retime
};

inline constexpr std::size_t max_identities = 16;
/// Changes the registry: all parts, in their order, or none.
struct ChangeRegistry {
    MemberId from;
    std::uint64_t request = 0;  ///< this and the next two: as in OrderedMessage
    std::uint64_t settled_below = 0;
    bool again = false;
    std::int64_t now_ms = 0;  ///< since 1970, by the leader's clock
    std::vector<registry::Part> parts = {};
    /// Not 0: asked on behalf of somebody outside the group, who gave it that number. Without a
    /// session, and not remembered: `request` is 0.
    std::uint64_t visit = 0;
    std::vector<std::string> identities = {};  ///< of who asks: SCHEME:ID (registry/access.h)
    /// Asked for by a client that `from` serves, and done in its turn alone; `request` is 0.
    std::optional<Turn> client = {};
};

/// Returns the outcome of a change that members could not decode or send, or nullopt if the change
/// may go into the log. Errors: bad_argument, too_large.
std::optional<registry::Outcome> find_refusal_of(const ChangeRegistry& change);

/// A session for a client that `from` serves: a new one, or one that goes on there.
struct OpenClient {
    MemberId from;
    std::uint64_t request = 0;  ///< of its server's: none has two with the same number
    std::uint64_t session = 0;  ///< 0: a new one
    Password password = {};
    std::uint32_t timeout_ms = 0;
};
/// By the client's wish; or, in no turn, the leader's: nobody has heard of it for its timeout.
struct CloseClient {
    MemberId from;
    Turn turn;
};

/// The leader's: whoever held the locks of a session that is over knows by now that it doesn't.
struct EndLocks {
    std::uint64_t session = 0;
};

/// All that `member` shows from now on, sorted by name.
struct SetProperties {
    MemberId member;
    std::vector<Property> properties;
};

/// The leader's: the time of a node is over, if it is still the same.
struct Expire {
    std::string path;
    std::uint64_t changed_at = 0;
    std::uint64_t children_at = 0;
};

/// Raises the group's protocol level. Only the leader appends it.
struct RaiseLevel {
    std::uint16_t level = 0;
};

/// Raises the epoch of fencing tokens, so that they exceed those of another incarnation.
/// It also raises the level to level_of_fleets, and has no effect if that fails.
struct RaiseEpoch {
    std::uint64_t epoch = 0;
};

using Command = std::variant<Join, Leave, OrderedMessage, OpenPoll, CastVote, ExpirePoll,
                             CloseAction, CancelAction, Resize, FinishResize, ChangeRegistry,
                             EndLocks, SetProperties, Expire, OpenClient, CloseClient, RaiseLevel,
                             Retime, FinishRetime, ControlMachine, RaiseEpoch>;

inline bool is_proposal(const Command& command) {
    const auto* poll = std::get_if<OpenPoll>(&command);
    return poll != nullptr && poll->proposal;
}
/// Returns the field that becomes CommandInfo::timestamp_ns, which the leader sets. Returns null
/// unless `command` is a command or proposal for a user state machine.
inline std::int64_t* command_timestamp_of(Command& command) {
    if (is_proposal(command)) return &std::get<OpenPoll>(command).proposal->timestamp_ns;
    auto* message = std::get_if<OrderedMessage>(&command);
    return message != nullptr && message->for_machine ? &message->sent_ns : nullptr;
}
/// Returns the protocol level that the group must adopt before `command` enters the log, or 0 if
/// the level to which every supported leader raises its group suffices.
std::uint16_t level_needed_by(const Command& command);
/// What an application said: it is applied once, however often it comes, and witnesses do without
/// it. What the group is made of goes to all.
inline bool can_be_repeated(const Command& command) {
    return std::holds_alternative<OrderedMessage>(command) ||
           std::holds_alternative<ChangeRegistry>(command) || is_proposal(command);
}
/// Who is in: nobody has said anything by that.
inline bool is_of_the_roster(const Command& command) {
    return std::holds_alternative<Join>(command) || std::holds_alternative<Leave>(command);
}

/// One encoding for each command; deterministic.
Payload encode(const Command& command);
/// Refers to the payload's bytes instead of copying data. Errors: bad_argument.
Result<Command> decode(const Payload& bytes);
/// The same by Cap'n Proto alone, also where there is a shorter way (ordered_bytes.h).
Payload encode_by_schema(const Command& command);
Result<Command> decode_by_schema(const Payload& bytes);

/// Returns an upper bound on the size of encode(change). It is a multiple of 8.
std::size_t max_encoded_size(const ChangeRegistry& change);
/// Writes the bytes of encode(change) to `into`, and returns their number, a multiple of 8. `into`
/// must be aligned to 8 bytes. Its first max_encoded_size(change) bytes are overwritten.
std::size_t encode_into(const ChangeRegistry& change, std::span<char> into);
/// Returns the bytes of encode() for each of `changes`, of which there is at least one.
base::PayloadList encode_run(std::span<const ChangeRegistry> changes);
/// Decodes a ChangeRegistry as decode() would, but reuses the memory of `change`, whose data then
/// refers to `bytes` without keeping them alive. Returns false, leaving `change` unspecified, for
/// other commands and for invalid, unaligned or unusually arranged bytes: use decode() for those.
bool read_registry_change(std::string_view bytes, ChangeRegistry& change);

}  // namespace quorate::consensus
