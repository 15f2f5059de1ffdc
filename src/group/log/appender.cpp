#include "group/log/appender.h"

#include <algorithm>
#include <utility>

#include "base/variants.h"
#include "group/voting/poll_start.h"
#include "io/inputs.h"
#include "registry/transaction.h"

namespace quorate::group {

namespace {

/// Returns whether `sender` may forward a command to the leader. A member may propose commands only
/// in its own name, and never those that are reserved for the leader.
struct MayPropose {
    MemberId sender;
    /// Unless it is listed below, a command that names no proposer is reserved for the leader.
    bool operator()([[maybe_unused]] const auto& c) const {
        if constexpr (requires { c.from; }) return c.from == sender;
        if constexpr (requires { c.requester; }) return c.requester == sender;
        return false;
    }
    bool operator()(const consensus::Leave& c) const {
        return c.member == sender && (c.reason == Departure::left || !c.sent.empty());
    }
    bool operator()(const consensus::OrderedMessage& c) const {
        return c.from == sender && !c.as_leader;
    }
    bool operator()(const consensus::CloseClient& c) const {
        return c.from == sender && c.turn.number != 0;
    }
    bool operator()(const consensus::CastVote& c) const { return c.voter == sender; }
    bool operator()(const consensus::SetProperties& c) const { return c.member == sender; }
    bool operator()(const consensus::RaiseEpoch&) const { return true; }
};

/// The size limit of a forwarded command. It ensures that the command fits into one Append frame.
constexpr std::size_t max_command_bytes = std::size_t{48} << 20;
/// The size limit of a forwarded run. It is part of protocol level 9.
constexpr std::size_t max_forwarded_run_bytes = 32'000;
static_assert(io::max_run_bytes <= max_forwarded_run_bytes);

bool is_for_machine(const consensus::Command& command) {
    const auto* message = std::get_if<consensus::OrderedMessage>(&command);
    return message != nullptr ? message->for_machine
                              : std::holds_alternative<consensus::ControlMachine>(command);
}

/// Returns whether `command` would create a machine whose removal its sender had not yet applied.
/// The state machine cannot ignore such a step, because all releases must apply the log alike.
bool undoes_removal(const GroupState& group, LogForecast& forecast,
                    const consensus::Command& command) {
    const auto* step = std::get_if<consensus::ControlMachine>(&command);
    if (step == nullptr || !step->creates_machine() || step->offset == 0) return false;
    return group.machine->user_machines().removed_at(step->machine) >= step->offset ||
           forecast.last_removal_of(step->machine) >= step->offset;
}

/// Returns the entry kind for `command`. Ordered messages, proposals, registry changes, client
/// sessions and checkpoints are `application` entries, whose data witnesses do not receive. All
/// other commands are replicated to witnesses in full.
raft::EntryKind kind_of(const consensus::Command& command) {
    const bool is_of_clients =
        base::is_one_of<consensus::OpenClient, consensus::CloseClient>(command);
    return consensus::can_be_repeated(command) || is_of_clients || is_for_machine(command)
               ? raft::EntryKind::application
               : raft::EntryKind::command;
}

/// Returns the member and the request number of a command whose level_needed_by() is not 0.
std::pair<MemberId, RequestId> origin_of(const consensus::Command& command) {
    if (const auto* poll = std::get_if<consensus::OpenPoll>(&command))
        return {poll->requester, poll->request};
    const auto& message = std::get<consensus::OrderedMessage>(command);
    return {message.from, message.request};
}

/// Returns the reply that rejects such a command. Only a refusal has a reason that the requester
/// cannot infer from the error code.
wire::ProposalReply rejection_of(RequestId request, Error error) {
    return {request, error.code, error.code == ErrorCode::refused ? std::move(error.message) : ""};
}

}  // namespace

Error member_lacks_level(const std::string& name, std::uint16_t level) {
    return {ErrorCode::refused,
            "this request needs protocol level " + std::to_string(level) + ", which the member \"" +
                name + "\" has not announced: update it to Quorate " +
                std::string(consensus::oldest_release_with(level)) + " or later, or stop it"};
}

/// Commands are deferred in three cases:
/// - The protocol level has yet to be raised, and a command may need it.
/// - A durable group has not committed anything yet, so its founding may still fail. Application
///   data in the log would prevent a retry, because members refuse to discard such a log.
/// - Earlier commands are still queued in `early_`, and new ones must not overtake them.
bool Appender::is_deferring() const {
    return awaits_level() || !early_.empty() ||
           (context_.options.spec.durable && group_.raft->commit_index() == 0);
}

/// Drops the queued commands if the term has changed. Their requests end as unknown_outcome.
/// Also clears `unapplied_`, because another leader may have overwritten those entries.
void Appender::drop_queues_of_earlier_term() {
    if (std::exchange(early_in_, group_.term()) == group_.term()) return;
    early_.clear();
    early_bytes_ = 0;
    unstamped_.clear();
    unmeasured_.clear();
    unapplied_by_index_.clear();
    unapplied_.clear();
}

/// Queues an encoded command for on_turn(), or returns would_block if the queue is full.
std::optional<Error> Appender::defer(const Payload& bytes) {
    drop_queues_of_earlier_term();
    if (early_bytes_ >= context_.options.member.uncommitted_bytes) {
        return Error{ErrorCode::would_block,
                     "too much data waits for the new leader's log (uncommitted_bytes is " +
                         std::to_string(context_.options.member.uncommitted_bytes) +
                         "): retry shortly"};
    }
    early_bytes_ += bytes.size();
    early_.push_back(bytes);
    return std::nullopt;
}

std::optional<Error> Appender::take(consensus::Command& command, Payload& bytes) {
    raise_level();
    if (const auto* retime = std::get_if<consensus::Retime>(&command)) {
        if (auto refusal = round_trips_.find_refusal_of(retime->timing)) return refusal;
        drop_queues_of_earlier_term();
        if (!unmeasured_.empty() || round_trips_.lacks_samples_for(retime->timing)) {
            if (unmeasured_.size() >= context_.options.member.mailbox_commands)
                return Error{ErrorCode::would_block, "too many pending retimes: retry shortly"};
            unmeasured_.push_back(*retime);
            return std::nullopt;
        }
    }
    const Result<bool> waits = must_defer(command);
    if (!waits) return waits.error();
    if (!*waits) return take_now(command, bytes);
    if (bytes.size() == 0) bytes = context_.copy_budget.charged(consensus::encode(command));
    return defer(bytes);
}

Accepted Appender::take_run(const consensus::Command& first, const base::PayloadList& run) {
    raise_level();
    const Result<bool> waits = must_defer(first);
    if (!waits) return {0, waits.error()};
    if (!*waits) return put_run_in(first, run);
    for (std::size_t i = 0; i < run.count(); ++i) {
        if (auto error = defer(run.at(i))) return {i, std::move(error)};
    }
    return {run.count()};
}

/// Returns whether `command` must wait in `early_`. Otherwise adopts the protocol level that the
/// command needs, or returns the reason why the group cannot.
Result<bool> Appender::must_defer(const consensus::Command& command) {
    if (is_deferring() && !consensus::is_of_the_roster(command)) return true;
    const auto level = level_to_adopt(command);
    if (!level) return false;
    if (awaits_announcements(*level)) return true;
    if (auto refusal = adopt_level(*level)) return std::move(*refusal);
    return false;
}

std::optional<Error> Appender::take_now(consensus::Command& command, Payload& bytes) {
    if (const auto* vote = std::get_if<consensus::CastVote>(&command)) {
        polls_.collect(*vote);
        return std::nullopt;
    }
    if (undoes_removal(group_, forecast_, command)) return std::nullopt;
    // Append the buffered votes first, so that a leaving member's vote is counted.
    if (std::holds_alternative<consensus::Leave>(command)) polls_.append_votes();
    const bool asks = std::holds_alternative<consensus::OpenPoll>(command);
    const bool waits_for_clocks = clocks_.must_defer(command, *group_.machine);
    const auto queued_polls = [this] {
        return static_cast<std::size_t>(std::ranges::count_if(unstamped_, [](const auto& each) {
            return std::holds_alternative<consensus::OpenPoll>(each);
        }));
    };
    // Reject the command if too many polls are open, or if the queue of commands that wait for a
    // timestamp is full. That queue has room for two commands per poll, because a follower may send
    // a cancellation twice (Forwarder::send_copy_ahead()).
    if ((asks && polls_.is_full(queued_polls())) ||
        (waits_for_clocks && unstamped_.size() >= 2 * context_.options.member.open_polls)) {
        return Error{ErrorCode::would_block,
                     "too many open votes and actions (open_polls is " +
                         std::to_string(context_.options.member.open_polls) +
                         "): retry when one has finished"};
    }
    if (auto* poll = std::get_if<consensus::OpenPoll>(&command)) {
        // The poll counts the whole group, unless its requester has stated `min_yes`.
        forecast_.attendance().apply_to(*poll);
        poll->start = poll_start(context_);
        bytes = {};
    }
    if (auto* change = std::get_if<consensus::ChangeRegistry>(&command)) {
        stamp({change, 1});
        bytes = {};
    }
    if (waits_for_clocks) {
        drop_queues_of_earlier_term();
        unstamped_.push_back(command);
        return std::nullopt;
    }
    if (ActionClocks::needs_stamp(command)) {
        clocks_.put_stamp_on(command, *group_.machine);
        bytes = {};
    }
    if (bytes.size() == 0) {
        bytes = context_.copy_budget.charged(consensus::encode(command));
    }
    auto error = put_in(command, bytes);
    if (!error && asks) polls_.will_open();
    return error;
}

void Appender::stamp(std::span<consensus::ChangeRegistry> changes) const {
    raft::Index unapplied = group_.raft->log().last_index() - group_.raft->handed_out();
    const std::int64_t now_ms = context_.realtime_ms();
    for (consensus::ChangeRegistry& change : changes) {
        registry::refuse_exhausted_sequences(change.parts, group_.machine->registry().tree(),
                                             unapplied++ * registry::max_parts);
        change.now_ms = now_ms;
    }
}

bool Appender::awaits_level() const {
    return group_.machine->level() < context_.options.base_level() && raised_in_ != group_.term();
}

/// Appends a RaiseLevel once every present member has announced the base level. OlderPeers
/// queries those that have not, and checks an absent voter when it returns.
void Appender::raise_level() {
    if (!awaits_level() || !is_open()) return;
    const consensus::RaiseLevel raise{context_.options.base_level()};
    const auto has_announced = [&](MemberId id) {
        return id == context_.self || peers_.level_of(id) >= raise.level;
    };
    bool is_ready = std::ranges::all_of(group_.roster(), [&](const MemberRecord& member) {
        return has_announced(member.id) || !peers_.is_present(member.id);
    });
    group_.for_each_unapplied([&](const consensus::Command& command) {
        if (const auto* join = std::get_if<consensus::Join>(&command))
            is_ready &= has_announced(join->member.id);
    });
    if (is_ready && !put_in(raise, consensus::encode(raise))) raised_in_ = group_.term();
}

/// Returns the protocol level that `command` needs, or nullopt if the log has adopted that.
std::optional<std::uint16_t> Appender::level_to_adopt(const consensus::Command& command) {
    if (log_level() >= consensus::newest_level) return std::nullopt;
    const std::uint16_t level = consensus::level_needed_by(command);
    return level > log_level() ? std::optional(level) : std::nullopt;
}

/// Returns the listed and joining members that may be running, and have not announced `level`.
std::vector<MemberRecord> Appender::members_below(std::uint16_t level) const {
    std::vector<MemberRecord> members;
    const auto check = [&](const MemberRecord& member) {
        const MemberId id = member.id;
        const std::uint16_t announced =
            id == context_.self ? context_.options.level : peers_.level_of(id);
        if (announced < level && !peers_.is_dead(id) && !peers_.is_older(id))
            members.push_back(member);
    };
    std::ranges::for_each(group_.roster(), check);
    group_.for_each_unapplied([&](const consensus::Command& command) {
        if (const auto* join = std::get_if<consensus::Join>(&command)) check(join->member);
    });
    return members;
}

/// Returns whether the adoption of `level` depends only on members whose levels are unknown, and
/// queries those. The wait is short and rare, because all later commands wait too.
bool Appender::awaits_announcements(std::uint16_t level) {
    const std::vector<MemberRecord> members = members_below(level);
    const auto is_unknown = [this](const MemberRecord& member) {
        return member.id != context_.self && peers_.level_of(member.id) == 0;
    };
    if (members.empty() || !std::ranges::all_of(members, is_unknown)) return false;
    const Nanos now = context_.now();
    if (announcements_due_ + request_timeout < now)
        announcements_due_ = now + std::min(context_.timing().election_max, request_timeout / 2);
    for (const MemberRecord& member : members) verify(member.id);
    return now < announcements_due_;
}

/// Appends a RaiseLevel, or returns an error that names a member which prevents that. A member that
/// has sent this leader nothing counts as absent, and OlderPeers checks it when it returns.
std::optional<Error> Appender::adopt_level(std::uint16_t level) {
    for (const MemberRecord& member : members_below(level)) {
        if (member.id == context_.self || peers_.level_of(member.id) != 0 ||
            peers_.is_present(member.id))
            return member_lacks_level(member.name, level);
    }
    const consensus::RaiseLevel raise{level};
    return put_in(raise, consensus::encode(raise));
}

/// LogForecast must be able to omit the commands of `run` after `first`.
Accepted Appender::put_run_in(const consensus::Command& first, const base::PayloadList& run) {
    Raft& raft = *group_.raft;
    if (raft.handing_on()) {
        return {0, Error{ErrorCode::no_leader,
                         "a leadership transfer is in progress: retry after the leader_elected "
                         "event"}};
    }
    const raft::Index before = raft.log().last_index();
    Accepted accepted;
    // If Raft's limit admits only a part of the run, proposing the rest yields the error.
    while (accepted.count < run.count()) {
        const Result<raft::Index> last = raft.propose(
            context_.time, run.part(accepted.count, run.count() - accepted.count), kind_of(first));
        if (!last) return {accepted.count, last.error()};
        if (accepted.count == 0) forecast_.appended(before + 1, first);
        context_.measurements.proposed(*last, context_.now());
        accepted.count = static_cast<std::size_t>(*last - before);
    }
    return accepted;
}

/// Removes the commands of an earlier term and the applied ones from `unapplied_`.
void Appender::prune_unapplied() {
    drop_queues_of_earlier_term();
    while (!unapplied_.empty() &&
           unapplied_by_index_.front()->second <= group_.raft->handed_out()) {
        unapplied_.erase(unapplied_by_index_.front());
        unapplied_by_index_.pop_front();
    }
}

void Appender::append(const consensus::Command& command) {
    prune_unapplied();
    Payload bytes = consensus::encode(command);
    base::RecyclingString key(bytes.view());
    if (unapplied_.contains(key) || put_in(command, std::move(bytes))) return;
    unapplied_by_index_.push_back(
        unapplied_.emplace(std::move(key), group_.raft->log().last_index()).first);
}

std::vector<wire::ProposalReply> Appender::on_turn() {
    raise_level();
    if (!unapplied_.empty()) prune_unapplied();
    if (early_.empty() && unstamped_.empty() && unmeasured_.empty()) return {};
    drop_queues_of_earlier_term();
    if (!is_open()) return {};
    std::vector<wire::ProposalReply> own_rejections;
    const auto reject = [&](MemberId requester, wire::ProposalReply reply) {
        if (requester == context_.self) return own_rejections.push_back(std::move(reply));
        sender_.send_to(requester, std::move(reply));
    };
    // Retry the commands that are waiting for a timestamp. take_now() puts a command back into
    // unstamped_ if it must wait longer.
    for (consensus::Command& command : std::exchange(unstamped_, {})) {
        Payload bytes;
        (void)take_now(command, bytes);
    }
    const bool may_append = group_.raft->commit_index() != 0 && !awaits_level();
    while (may_append && !early_.empty() && !context_.copy_budget.is_spent()) {
        auto command = consensus::decode(early_.front());
        const auto level = command ? level_to_adopt(*command) : std::nullopt;
        if (level && awaits_announcements(*level)) break;
        Payload bytes = std::move(early_.front());
        early_.pop_front();
        early_bytes_ -= bytes.size();
        if (auto refusal = level ? adopt_level(*level) : std::nullopt) {
            const auto [requester, request] = origin_of(*command);
            reject(requester, rejection_of(request, std::move(*refusal)));
        } else if (command) {
            // Ignore errors. If the command is rejected, its request later ends as unknown_outcome.
            (void)take_now(*command, bytes);
        }
    }
    // take() puts a Retime back into unmeasured_ if it must wait longer.
    for (const consensus::Retime& retime : std::exchange(unmeasured_, {})) {
        consensus::Command command = retime;
        Payload bytes;
        if (const auto error = take(command, bytes))
            reject(retime.requester, {retime.request, error->code});
    }
    return own_rejections;
}

void Appender::handle_proposals(const wire::Header& from, const wire::Proposals& frame) {
    for (std::span<const wire::Proposal> rest = frame.each; !rest.empty();)
        rest = rest.subspan(handle_run(from.sender, rest));
}

/// Handles a run of ordered messages that the follower has sent as one proposal.
void Appender::handle_messages(MemberId sender, const wire::Proposal& proposal) {
    const auto sent =
        base::PayloadList::from(proposal.command, proposal.starts, consensus::head_of_run);
    consensus::RunTail tail;
    if (sent && sent->bytes() <= max_forwarded_run_bytes) tail = consensus::RunTail(*sent);
    consensus::Command command = consensus::OrderedMessage{};
    auto& first = std::get<consensus::OrderedMessage>(command);
    if (tail.empty() || !consensus::read_ordered_bytes(sent->at(0), first) ||
        !MayPropose{sender}(first)) {
        ++context_.drops[DropCause::garbage];
        return;
    }
    if (std::int64_t* const timestamp = consensus::command_timestamp_of(command))
        *timestamp = context_.clock.realtime().count();
    // The copy has the leader's timestamp, and does not keep the rest of the frame allocated.
    consensus::RunEncoder run(first, sent->count(), sent->bytes());
    run.add(first.data.view());
    while (!tail.empty()) run.add(tail.pop_front());
    context_.copy_budget.charge(sent->bytes());
    const Accepted accepted = is_open() ? take_run(command, std::move(run).finish())
                                        : Accepted{0, Error{ErrorCode::no_leader, {}}};
    for (std::size_t i = accepted.count; accepted.error && i < sent->count(); ++i)
        reject_forwarded(sender, proposal.request + i, command, *accepted.error);
}

/// Encodes the run of changes with which `proposals` begins. `first` is its decoded first command.
/// The copy gives the run one buffer, and the leader's timestamp.
base::PayloadList Appender::encode_forwarded(const consensus::ChangeRegistry& first,
                                             std::span<const wire::Proposal> proposals) const {
    base::RecyclingVector<consensus::ChangeRegistry> changes{first};
    std::size_t bytes = proposals.front().command.size();
    for (const wire::Proposal& each : proposals.subspan(1)) {
        consensus::ChangeRegistry next;
        bytes += each.command.size() + base::PayloadList::start_bytes;
        if (bytes > io::max_run_bytes || !each.starts.empty() ||
            !consensus::read_registry_change(each.command.view(), next) || next.from != first.from)
            break;
        changes.push_back(std::move(next));
    }
    stamp(changes);
    return consensus::encode_run(changes);
}

/// Handles the first proposal and those that continue its run, and returns their number.
std::size_t Appender::handle_run(MemberId sender, std::span<const wire::Proposal> proposals) {
    if (!proposals.front().starts.empty()) {
        handle_messages(sender, proposals.front());
        return 1;
    }
    Payload bytes = proposals.front().command;
    Result<consensus::Command> command = consensus::decode(bytes);
    if (!command || bytes.size() > max_command_bytes || !std::visit(MayPropose{sender}, *command)) {
        ++context_.drops[DropCause::garbage];
        return 1;
    }
    if (std::int64_t* const timestamp = consensus::command_timestamp_of(*command)) {
        *timestamp = context_.clock.realtime().count();
        bytes = {};
    }
    const auto* const change = std::get_if<consensus::ChangeRegistry>(&*command);
    std::size_t count = 1;
    Accepted accepted;
    if (!is_open()) {
        accepted.error = Error{ErrorCode::no_leader, {}};
    } else if (proposals.size() == 1 || proposals.front().command.size() > io::max_run_bytes ||
               change == nullptr) {
        accepted.error = take(*command, bytes);
    } else {
        const base::PayloadList run = encode_forwarded(*change, proposals);
        context_.copy_budget.charge(run.bytes());
        count = run.count();
        accepted = take_run(*command, run);
    }
    for (std::size_t i = accepted.count; accepted.error && i < count; ++i)
        reject_forwarded(sender, proposals[i].request, *command, *accepted.error);
    return count;
}

void Appender::reject_forwarded(MemberId sender, RequestId request,
                                const consensus::Command& command, const Error& error) {
    if (request == 0) return;
    sender_.send_to(sender, consensus::level_needed_by(command) != 0
                                ? rejection_of(request, error)
                                : wire::ProposalReply{request, error.code});
}

}  // namespace quorate::group
