// Describes the commands of the log.
#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "consensus/commands.h"
#include "consensus/machine_fields.h"
#include "consensus/registry_parts.h"
#include "consensus/shared_fields.h"
#include "registry/limits.h"
#include "registry/path.h"

namespace quorate::consensus {

namespace {

// ---- the roster, the size and the timing ----

void describe(Fields<schema_log::SentCount> fields, SentCount& count) {
    ID(Receiver, count.receiver);
    FIELD(ReceiverRun, count.receiver_run);
    FIELD(Messages, count.messages);
}

void describe(Fields<schema_log::Leave> fields, Leave& leave) {
    ID(Member, leave.member, required);
    FIELD(Reason, leave.reason, Departure::lost);
    FIELD(Run, leave.run);
    LIST(Sent, leave.sent, StateMachine::max_roster);
}

void describe(Fields<schema_log::SetProperties> fields, SetProperties& set) {
    ID(Member, set.member, required);
    describe_properties(fields, set.properties);
}

void describe(Fields<schema_log::Resize> fields, Resize& resize) {
    ID(Requester, resize.requester, required);
    FIELD(Request, resize.request);
    FIELD(Size, resize.size, GroupSpec::max_size);
    fields.require(resize.size > 0, "invalid group size");
}

void describe(Fields<schema_log::FinishResize> fields, FinishResize& finish) {
    FIELD(Judged, finish.judged);
    FIELD(Since, finish.since, finish.judged);
    fields.require(finish.since > 0, "missing index of the Resize");
}

void describe(Fields<schema_log::Retime> fields, Retime& retime) {
    ID(Requester, retime.requester, required);
    FIELD(Request, retime.request);
    RECORD(Timing, retime.timing);
}

// ---- messages, polls and actions ----

void describe(Fields<schema_log::OrderedMessage> fields, OrderedMessage& message) {
    auto stamp_low = static_cast<std::uint16_t>(message.stamp);
    std::uint64_t stamp_high = message.stamp >> 16;
    ID(From, message.from, required);
    FIELD(Request, message.request);
    FIELD(SettledBelow, message.settled_below);
    FIELD(Again, message.again);
    FIELD(AsLeader, message.as_leader);
    FIELD(ForMachine, message.for_machine);
    FIELD(Provisional, message.provisional);
    FIELD(SentNs, message.sent_ns);
    FIELD(StampLow, stamp_low);
    FIELD(StampHigh, stamp_high);
    FIELD(Data, message.data);
    if (fields.reads()) message.stamp = stamp_high << 16 | stamp_low;
}

void describe(Fields<schema_log::Stamp> fields, Stamp& stamp) {
    FIELD(LatestNs, stamp.latest);
    FIELD(EarliestNs, stamp.earliest, stamp.latest);
    FIELD(StrayedNs, stamp.strayed, valid_time);
}

template <Mode mode>
void describe(Fields<schema_log::OpenPoll, mode> fields, OpenPoll& open, bool has_voters) {
    ID(Poll, open.poll, required);
    ID(Requester, open.requester, required);
    FIELD(Request, open.request);
    FIELD(TimeoutNs, open.timeout, TimeRange{base::Nanos(1), std::chrono::hours(24)});
    FIELD(Kind, open.kind, Voting::consensus);
    FIELD(MinYes, open.min_yes);
    FIELD(Absent, open.absent);
    FIELD(Topic, open.topic, StateMachine::max_topic_bytes);
    if (has_voters) {
        LIST(Voters, open.voters, StateMachine::max_roster, base::is_name);
        fields.require(
            !open.voters.empty() && is_strictly_ascending(open.voters) && open.absent == 0,
            "invalid list of voters");
    }
    OPTIONAL(Start, open.start);
    if (!describe_subject(fields, open.action)) return;
    RECORD(Stamp, open.stamp);
    RECORD(Action, *open.action);
}

template <Mode mode>
void describe(Fields<schema_log::Propose, mode> fields, OpenPoll& open, bool has_voters) {
    ProposalTerms& terms = fields.reads() ? open.proposal.emplace() : *open.proposal;
    FIELD(Machine, terms.machine, base::is_identifier);
    FIELD(TimestampNs, terms.timestamp_ns);
    FIELD(SettledBelow, terms.settled_below);
    FIELD(Again, terms.again);
    FIELD(Provisional, terms.provisional);
    RECORD(Poll, open, has_voters);
    fields.require(!open.action, "a proposal cannot be an action");
}

/// A poll has five encodings, because each of its later features needs a newer protocol level.
template <Mode mode>
void describe_poll(Fields<schema_log::Command, mode> fields, OpenPoll& open) {
    const auto& encoded_as = fields.reader;
    const bool has_voters = !open.voters.empty();
    if (encoded_as.isProposeWithVoters() || (open.proposal && has_voters))
        return RECORD(ProposeWithVoters, open, true);
    if (encoded_as.isPropose() || open.proposal) return RECORD(Propose, open, false);
    if (encoded_as.isOpenPollWithVoters() || has_voters)
        return RECORD(OpenPollWithVoters, open, true);
    if (encoded_as.isOpenPollWithMinimum() || open.min_yes > 0) {
        RECORD(OpenPollWithMinimum, open, false);
        return fields.require(open.min_yes > 0, "missing min_yes");
    }
    RECORD(OpenPoll, open, false);
    if (fields.reads()) open.min_yes = open.absent = 0;
}

bool opens_poll(schema_log::Command::Reader command) {
    return command.isOpenPoll() || command.isOpenPollWithMinimum() || command.isPropose() ||
           command.isOpenPollWithVoters() || command.isProposeWithVoters();
}

template <Mode mode>
void describe(Fields<schema_log::CastVote, mode> fields, CastVote& vote) {
    FIELD(Abstains, vote.abstains);
    if (vote.abstains) {  // schema/log.capnp explains why the ids are swapped.
        ID(Poll, vote.voter, required);
        return ID(Voter, vote.poll, required);
    }
    ID(Poll, vote.poll, required);
    ID(Voter, vote.voter, required);
    FIELD(Yes, vote.yes);
    FIELD(Unsynchronised, vote.unsynchronised);
    fields.require(!vote.yes || !vote.unsynchronised, "only a no vote can be unsynchronised");
}

void describe(Fields<schema_log::CloseAction> fields, CloseAction& close) {
    ID(Poll, close.poll, required);
    RECORD(Stamp, close.stamp);
}

void describe(Fields<schema_log::CancelAction> fields, CancelAction& cancel) {
    ID(Poll, cancel.poll, required);
    ID(Requester, cancel.requester, required);
    FIELD(Request, cancel.request);
    RECORD(Stamp, cancel.stamp);
}

// ---- the registry and its clients ----

template <Mode mode>
void describe(Fields<schema_log::Turn, mode> fields, Turn& turn) {
    FIELD(Session, turn.session);
    FIELD(Link, turn.link);
    FIELD(Number, turn.number);
}

template <Mode mode>
void describe(Fields<schema_log::ChangeRegistry, mode> fields, ChangeRegistry& change) {
    ID(From, change.from, required);
    FIELD(Request, change.request);
    FIELD(SettledBelow, change.settled_below);
    FIELD(Again, change.again);
    FIELD(NowMs, change.now_ms);
    FIELD(Visit, change.visit);
    describe_parts(fields, change.parts);
    OPTIONAL(Client, change.client);
    if (fields.carries(change.identities))
        LIST(Identities, change.identities, max_identities, registry::max_identity_bytes);
    fields.require(!change.client || (change.request == 0 && change.visit == 0),
                   "a client's change must not have a request or visit number");
}

void describe(Fields<schema_log::Expire> fields, Expire& expire) {
    FIELD(Path, expire.path, registry::max_path_bytes);
    FIELD(ChangedAt, expire.changed_at);
    FIELD(ChildrenAt, expire.children_at);
}

void describe(Fields<schema_log::OpenSession> fields, OpenClient& open) {
    std::string_view password(open.password.data(), open.password.size());
    ID(From, open.from, required);
    FIELD(Request, open.request);
    FIELD(Session, open.session);
    FIELD(TimeoutMs, open.timeout_ms);
    FIELD(Password, password);
    if (!fields.reads()) return;
    require(open.timeout_ms > 0 && password.size() == open.password.size(),
            "a client session needs a timeout and a 16-byte password");
    password.copy(open.password.data(), password.size());
}

void describe(Fields<schema_log::CloseSession> fields, CloseClient& close) {
    ID(From, close.from, required);
    RECORD(Turn, close.turn);
}

/// Ordered messages are frequent too, but have a faster path (ordered_bytes.h).
[[gnu::noinline]] void describe_rare(Fields<schema_log::Command> fields, Command& command) {
    if (auto* message = CASE(Ordered, OrderedMessage, command)) return RECORD(Ordered, *message);
    if (auto* join = CASE(Join, Join, command)) return RECORD(Join, join->member);
    if (auto* leave = CASE(Leave, Leave, command)) return RECORD(Leave, *leave);
    if (auto* set = CASE(SetProperties, SetProperties, command)) return RECORD(SetProperties, *set);
    if (auto* resize = CASE(Resize, Resize, command)) return RECORD(Resize, *resize);
    if (auto* finish = CASE(FinishResize, FinishResize, command))
        return RECORD(FinishResize, *finish);
    if (auto* retime = CASE(Retime, Retime, command)) return RECORD(Retime, *retime);
    if (auto* finish = CASE(FinishRetime, FinishRetime, command))
        return FIELD(FinishRetime, finish->since);
    if (auto* expire = CASE(ExpirePoll, ExpirePoll, command))
        return ID(ExpirePoll, expire->poll, required);
    if (auto* close = CASE(CloseAction, CloseAction, command)) return RECORD(CloseAction, *close);
    if (auto* cancel = CASE(CancelAction, CancelAction, command))
        return RECORD(CancelAction, *cancel);
    if (auto* expire = CASE(Expire, Expire, command)) return RECORD(Expire, *expire);
    if (auto* end = CASE(EndLocks, EndLocks, command)) return FIELD(EndLocks, end->session);
    if (auto* open = CASE(OpenSession, OpenClient, command)) return RECORD(OpenSession, *open);
    if (auto* close = CASE(CloseSession, CloseClient, command)) return RECORD(CloseSession, *close);
    if (auto* control = CASE(ControlMachine, ControlMachine, command))
        return RECORD(ControlMachine, *control);
    if (auto* raise = CASE(MoveOn, RaiseLevel, command)) return FIELD(MoveOn, raise->level);
    if (auto* raise = CASE(RaiseEpoch, RaiseEpoch, command)) return FIELD(RaiseEpoch, raise->epoch);
    reject("unknown kind of command");
}

template <Mode mode>
void describe_version(Fields<schema_log::Command, mode>& fields) {
    constexpr std::uint16_t command_version = 1;
    std::uint16_t version = command_version;
    FIELD(Version, version);
    require(version == command_version, "unsupported version");
}

}  // namespace

/// Describes a whole command that must be a ChangeRegistry.
template <Mode mode>
void describe(Fields<schema_log::Command, mode> fields, ChangeRegistry& change) {
    describe_version(fields);
    fields.require(fields.reader.isChangeRegistry(), "expected a change of the registry");
    RECORD(ChangeRegistry, change);
}

template <Mode mode>
void describe(Fields<schema_log::Command, mode> fields, Command& command) {
    describe_version(fields);
    if (auto* vote = CASE(CastVote, CastVote, command)) return RECORD(CastVote, *vote);
    if (auto* change = CASE(ChangeRegistry, ChangeRegistry, command))
        return RECORD(ChangeRegistry, *change);
    if (auto* open = select_case<OpenPoll>(fields, command, opens_poll(fields.reader)))
        return describe_poll(fields, *open);
    describe_rare(fields, command);
}

/// Inlining lets the compiler reduce the measuring pass to a few additions.
[[gnu::flatten]] Payload encode_by_schema(const Command& command) {
    FlatBuilder message(1 + record_words<schema_log::Command>(command));
    write_record(message.initRoot<schema_log::Command>(), command);
    return message.finish();
}

[[gnu::flatten]] std::size_t max_encoded_size(const ChangeRegistry& change) {
    return (1 + record_words<schema_log::Command>(change)) * word_bytes;
}

[[gnu::flatten]] std::size_t encode_into(const ChangeRegistry& change, std::span<char> into) {
    const std::size_t size = max_encoded_size(change);
    QUORATE_CHECK(size <= into.size() && is_aligned(into.data()),
                  "the buffer must be aligned and large enough");
    std::fill_n(into.data(), size, '\0');
    capnp::FlatMessageBuilder message(
        kj::arrayPtr(reinterpret_cast<capnp::word*>(into.data()), size / word_bytes));
    write_record(message.initRoot<schema_log::Command>(), change);
    return message.getSegmentsForOutput()[0].size() * word_bytes;
}

base::PayloadList encode_run(std::span<const ChangeRegistry> changes) {
    std::size_t bytes = 0;
    for (const ChangeRegistry& change : changes) bytes += max_encoded_size(change);
    base::PayloadList::Builder run(changes.size(), bytes);
    char* const limit = run.end() + bytes;
    for (const ChangeRegistry& change : changes) run.add(encode_into(change, {run.end(), limit}));
    return std::move(run).finish();
}

[[gnu::flatten]] bool read_registry_change(std::string_view bytes, ChangeRegistry& change) {
    if (bytes.size() < 2 * word_bytes || !is_aligned(bytes.data())) return false;
    // encode() puts the Command right after the root pointer. This test only spares the other kinds
    // of command a second reader; the description checks the kind again.
    const auto* const second = reinterpret_cast<const capnp::word*>(bytes.data()) + 1;
    if (!capnp::readDataStruct<schema_log::Command>(kj::arrayPtr(second, 1)).isChangeRegistry())
        return false;
    try {
        FlatReader message(bytes);
        read_record(message.root<schema_log::Command>(), nullptr, change);
        return true;
    } catch (const Invalid&) {
        return false;
    } catch (const kj::Exception&) {
        return false;
    }
}

Result<Command> decode_by_schema(const Payload& bytes) {
    try {
        const Payload aligned = align(bytes);
        FlatReader message(aligned.view());
        Command command;
        read_record(message.root<schema_log::Command>(), aligned.owner(), command);
        return command;
    } catch (const Invalid& invalid) {
        return Error{ErrorCode::bad_argument,
                     std::string("cannot decode the log entry: ") + invalid.what};
    } catch (const kj::Exception&) {
        return Error{ErrorCode::bad_argument,
                     "cannot decode the log entry: malformed Cap'n Proto message"};
    }
}

}  // namespace quorate::consensus
