#include "group/log/proposer.h"

#include <algorithm>
#include <utility>

#include "base/variants.h"
#include "consensus/ordered_bytes.h"
#include "group/core/message_age.h"
#include "group/log/provisional_commands.h"

namespace quorate::group {

namespace {

Error no_leader() {
    return {ErrorCode::no_leader, "the group has no leader: wait for the leader_elected event"};
}

Error retry_too_old() {
    return {ErrorCode::too_late,
            "the retried request is too old: the group no longer knows whether it was applied"};
}

/// Returns the encoding of `message`, whose data `staged` has copied.
Payload finish_staged(const consensus::OrderedMessage& message, StagedCopy& staged) {
    consensus::write_ordered_head(message, staged.header());
    return staged.padded();
}

void prefetch(std::string_view data) {
    constexpr std::size_t cache_line = 64;
    const std::size_t end = std::min(data.size(), preallocated_message_bytes);
    for (std::size_t at = 0; at < end; at += cache_line) __builtin_prefetch(data.data() + at);
}

base::PayloadList encode_run(const consensus::OrderedMessage& first, const io::SendOrdered& run) {
    consensus::RunEncoder encoder(first, 1 + run.following.size(),
                                  consensus::ordered_size(first.data.size()) + run.following_bytes);
    encoder.add(first.data.view());
    for (std::size_t i = 0; i < run.following.size(); ++i) {
        // The data is in the cache of the processor on which the component has written it.
        constexpr std::size_t ahead = 4;
        if (i + ahead < run.following.size()) prefetch(run.following[i + ahead].view());
        encoder.add(run.following[i].view());
    }
    return std::move(encoder).finish();
}

}  // namespace

Error original_was_rejected() {
    return {ErrorCode::rolled_back,
            "the original request was rejected, and the reason is no longer known: submit a new "
            "request"};
}

void Proposer::left() {
    requests_ = {};
    changes_.clear();
    inside_ = {};
}

std::optional<Error> Proposer::check_can_commit() const {
    if (!group_.raft || !context_.life.is_joined())
        return Error{ErrorCode::no_quorum, not_in_the_group};
    // If this member knows a leader, it only needs to hear a quorum of voters. Even if the leader
    // seems unreachable, the request may get through. If this member knows no leader, also report
    // no_quorum when the other voters follow a leader that it cannot reach.
    if (group_.leader() ? !watch_.has_quorum() : !watch_.has_usable_quorum()) {
        return Error{
            ErrorCode::no_quorum,
            "too few members are reachable for a quorum: wait for the quorum_regained event"};
    }
    if (!group_.leader()) return no_leader();
    // A restarted durable member must not propose until its Join entry commits. Until then, a
    // process on a copy of the data directory could have the same run number, and so generate the
    // same request numbers. A leaving member is exempt, because it never sends a Join.
    if (context_.run > 0 && !context_.life.is_admitted() && !context_.life.is_leaving()) {
        return Error{ErrorCode::no_leader,
                     "the leader has not yet admitted this restarted member: retry shortly"};
    }
    return std::nullopt;
}

bool Proposer::doubts_leader_level(std::uint16_t level) const {
    return level != 0 && group_.leader() && !group_.leads() && group_.machine->level() < level &&
           peers_.level_of(group_.leader()) < level;
}

/// Returns the error for a command that the leader could not even decode and refuse.
Error Proposer::refuse_for_level(std::uint16_t level, bool is_retry) const {
    const MemberId leader = group_.leader();
    const MemberRecord* record = group_.find(leader);
    Error error = member_lacks_level(record != nullptr ? record->name : leader.hex(), level);
    // The first attempt may still take effect, and `refused` would be a final outcome.
    if (is_retry) error.code = ErrorCode::no_leader;
    if (is_retry && peers_.level_of(leader) == 0) verify(leader);
    return error;
}

void Proposer::ask(RequestId request, consensus::Command command, base::Nanos deadline) {
    if (consensus::is_proposal(command))
        std::get<consensus::OpenPoll>(command).proposal->settled_below = settled_below(request);
    const auto error =
        propose(request, {.component_request = request, .deadline = deadline}, std::move(command));
    if (error) context_.failed(request, *error);
}

bool Proposer::lacks_source_start(const io::SendOrdered& message) const {
    if (!message.start || message.starts_source) return false;
    return !message.start->stored_in || message.start->stored_in != group_.incarnation();
}

bool Proposer::awaits_source_start(const io::SendOrdered& message) const {
    if (!lacks_source_start(message)) return false;
    const RequestId attempt = message.start->attempt;
    return inside_.source_starts.contains(attempt) && requests_.contains(attempt);
}

void Proposer::send_ordered(io::SendOrdered& run, base::Nanos deadline, StagedCopy* staged) {
    const RequestId serial = run.request;
    if (lacks_source_start(run)) {
        const Error gap{ErrorCode::refused,
                        "the command was not submitted, because its new source must start with "
                        "command " +
                            std::to_string(run.start->sequence) +
                            ", which is not known to be committed: submit that command again"};
        return context_.failed(serial, check_can_commit().value_or(gap));
    }
    consensus::Command command =
        consensus::OrderedMessage{.from = context_.self,
                                  .request = serial,
                                  .sent_ns = context_.message_time(),
                                  .data = staged != nullptr ? staged->data() : std::move(run.data),
                                  .settled_below = settled_below(serial),
                                  .as_leader = run.as_leader,
                                  .for_machine = run.for_machine,
                                  .stamp = run.for_machine ? 0 : message_stamp(context_)};
    PendingRequest pending{
        .component_request = serial, .deadline = deadline, .as_leader = run.as_leader};
    if (const auto error = prepare(serial, pending, command))
        return context_.failed(serial, run.end(), *error);

    const auto& first = std::get<consensus::OrderedMessage>(command);
    const base::PayloadList encoded =
        staged != nullptr ? finish_staged(first, *staged) : encode_run(first, run);
    if (staged == nullptr) context_.copy_budget.charge(encoded.bytes());
    // Only the limits can reject a message once the first of its run has passed the checks.
    const Accepted accepted = submit_run(serial, command, encoded);
    if (accepted.count > 0) {
        pending.commands = encoded;
        requests_.add(serial, std::move(pending), accepted.count);
    }
    if (accepted.error) return context_.failed(serial + accepted.count, run.end(), *accepted.error);
    if (!run.starts_source) return;
    run.start->attempt = serial;
    inside_.source_starts.emplace(serial, std::move(run.start));
}

/// Returns the lowest number of a request that is queued, is pending, or is kept for a retry with
/// an unknown outcome. Returns `serial` if that is lower or there is no such request. The state
/// machine may discard this member's deduplication records below the returned number.
RequestId Proposer::settled_below(RequestId serial) {
    RequestId lowest = inside_.retries.lowest(serial);
    if (!requests_.empty()) lowest = std::min(lowest, requests_.lowest());
    return changes_.empty() ? lowest : std::min(lowest, changes_.front().change.request);
}

/// Returns whether a registry change must be queued until a leader can accept it. Once this member
/// has joined, a change fails instead of waiting if the quorum is lost, because the quorum may
/// never return. It also fails if the group is reset, because the same path may name a different
/// node in the next incarnation.
bool Proposer::has_to_wait() const {
    if (!group_.raft || !context_.life.is_joined())
        return !context_.life.was_joined() && !context_.life.is_leaving();
    if (const auto why = check_can_commit()) return why->code == ErrorCode::no_leader;
    if (group_.leads()) return !inside_.appender->is_open();
    return inside_.refused_in == group_.term() && context_.now() < inside_.refused_until;
}

void Proposer::change_registry(io::SendTransaction& change, base::Nanos deadline) {
    deadline = std::min(deadline, context_.now() + request_timeout);
    if (changes_.empty() && !has_to_wait()) return change_registry(change, deadline, false);
    context_.requests.open(change.request, change.end(), Wait::leader);
    changes_.push_back({std::move(change), deadline});
}

/// `has_waited` is true for a change that was queued. Such a change may reach the log after
/// requests with higher numbers, so it is marked like a retry, which the state machine accepts out
/// of order.
void Proposer::change_registry(io::SendTransaction& change, base::Nanos deadline, bool has_waited) {
    const RequestId serial = change.request;
    consensus::Command first =
        consensus::ChangeRegistry{.from = context_.self,
                                  .request = serial,
                                  .settled_below = settled_below(serial),
                                  .again = has_waited,
                                  .identities = std::move(change.identities)};
    PendingRequest pending{.component_request = serial, .deadline = deadline};
    if (const auto error = prepare(serial, pending, first))
        return context_.failed(serial, change.end(), *error);

    base::RecyclingVector<consensus::ChangeRegistry> changes(
        1 + change.following.size(), std::get<consensus::ChangeRegistry>(first));
    for (std::size_t i = 0; i < changes.size(); ++i) {
        changes[i].request += i;
        changes[i].parts = std::move(i == 0 ? change.parts : change.following[i - 1]);
    }
    if (group_.leads()) inside_.appender->stamp(changes);
    const base::PayloadList encoded = consensus::encode_run(changes);
    context_.copy_budget.charge(encoded.bytes());
    const Accepted accepted = submit_run(serial, first, encoded);
    for (std::size_t i = 0; i < accepted.count; ++i, ++pending.component_request) {
        pending.has_parts = !changes[i].parts.empty();
        pending.commands = encoded.at(i);
        requests_.add(serial + i, pending);
    }
    if (accepted.error) context_.failed(serial + accepted.count, change.end(), *accepted.error);
}

void Proposer::go_on_with_changes() {
    while (!changes_.empty() && !context_.copy_budget.is_spent()) {
        const bool too_late = changes_.front().deadline <= context_.now();
        if (!too_late && has_to_wait()) return;
        WaitingChange next = std::move(changes_.front());
        changes_.pop_front();
        if (too_late) {
            context_.failed(next.change.request, next.change.end(),
                            check_can_commit().value_or(no_leader()));
        } else {
            context_.requests.open(next.change.request, next.change.end(), Wait::commit);
            change_registry(next.change, next.deadline, true);
        }
    }
}

Payload Proposer::message_to_retry(RequestId request) const {
    const std::optional<RequestId> serial = inside_.retries.find(request);
    consensus::OrderedMessage message;
    const bool found =
        serial && consensus::read_ordered_bytes(inside_.retries.at(*serial).command(), message);
    return found ? message.data : Payload();
}

void Proposer::retry(const io::RetryOrdered& again, StagedCopy* staged) {
    const std::optional<RequestId> serial = inside_.retries.find(again.of);
    if (!serial) {
        context_.failed(
            again.request, ErrorCode::too_late,
            "cannot retry the request: only a recent ordered message, command, proposal or "
            "registry change can be retried, and only until its final outcome is reported or the "
            "group is reset");
        return;
    }
    const Retries::Unknown& unknown = inside_.retries.at(*serial);
    // An observer's retry may have to stay pending. Without room for that, propose() rejects it.
    if (unknown.outcome && (context_.options.member.role != Role::observer ||
                            requests_.size() < context_.options.member.mailbox_commands)) {
        complete(*serial,
                 {again.request, group_.term(), context_.now() + request_timeout, unknown.commands},
                 *unknown.outcome);
        inside_.retries.forget(*serial);
        return;
    }
    if (unknown.as_leader && (!group_.leads() || group_.term() != unknown.term))
        return await_earlier_attempts(*serial, again.request);
    Result<consensus::Command> command = consensus::decode(unknown.command());
    if (!command) {
        // No other member could decode the command either, so it was never applied.
        context_.failed(again.request, ErrorCode::bad_argument, command.error().message);
        inside_.retries.forget(*serial);
        return;
    }
    if (auto* message = std::get_if<consensus::OrderedMessage>(&*command)) message->again = true;
    if (auto* change = std::get_if<consensus::ChangeRegistry>(&*command)) change->again = true;
    std::optional<Error> error;
    if (auto* poll = std::get_if<consensus::OpenPoll>(&*command)) {
        poll->proposal->again = true;
        // As for the first attempt, leave room for the votes that the proposal may need.
        const std::size_t bound = context_.options.member.mailbox_commands;
        if (2 * requests_.size() >= bound) {
            error = Error{ErrorCode::would_block,
                          "cannot retry a proposal while half of mailbox_commands (" +
                              std::to_string(bound) +
                              ") requests are pending: retry when some have completed"};
        }
    }
    const PendingRequest pending{.component_request = again.request,
                                 .as_leader = unknown.as_leader};
    if (!error) error = propose(*serial, pending, std::move(*command), staged);
    if (error) {
        inside_.retries.asked_again(*serial, again.request, context_.now());
        context_.failed(again.request, *error);
    } else {
        inside_.retries.forget(*serial);
    }
}

/// Handles the retry of a leader's request whose term has ended. An earlier attempt may still
/// commit until an entry of a later term has, so the retry stays pending until then.
void Proposer::await_earlier_attempts(RequestId serial, RequestId retry) {
    const Retries::Unknown& unknown = inside_.retries.at(serial);
    PendingRequest pending{retry, unknown.term, context_.now() + request_timeout, unknown.commands,
                           true};
    inside_.retries.forget(serial);
    const Raft& raft = *group_.raft;
    if (raft.log().term_at(raft.handed_out()).value_or(0) > pending.term)
        return report_earlier_attempts(serial, pending);
    requests_.add(serial, std::move(pending));
}

/// Completes `retry` from the deduplication records, which also cover the entries that a snapshot
/// has replaced. All committed entries of the request's term must have been applied.
void Proposer::report_earlier_attempts(RequestId serial, const PendingRequest& retry) {
    const RequestId request = retry.component_request;
    const auto index = group_.machine->seen_requests().find(context_.self, serial);
    if (!index) {
        return context_.failed(request, ErrorCode::not_leader,
                               "the request was not applied, and cannot be repeated because the "
                               "term in which this member made it as the leader has ended");
    }
    if (*index == 0) return context_.failed(request, retry_too_old());
    if ((*index & consensus::SeenRequests::refused) != 0)
        return context_.failed(request, original_was_rejected());
    const auto command = consensus::decode(retry.command());
    const auto* message = command ? std::get_if<consensus::OrderedMessage>(&*command) : nullptr;
    const auto addressed = message != nullptr && message->for_machine
                               ? consensus::AddressedCommand::read(message->data.view())
                               : std::nullopt;
    context_.requests.complete(
        addressed
            ? io::tagged_outcome(request, *index,
                                 Payload(addressed->machine, message->data.owner()), context_.self)
            : RequestDone{request, {}, *index, {}});
}

std::optional<Error> Proposer::propose(RequestId serial, PendingRequest pending,
                                       consensus::Command command, StagedCopy* staged) {
    if (auto error = prepare(serial, pending, command)) return error;
    return submit(serial, pending, command,
                  staged != nullptr
                      ? finish_staged(std::get<consensus::OrderedMessage>(command), *staged)
                      : Payload());
}

Error Proposer::too_many_pending() const {
    return {ErrorCode::would_block, "too many pending requests (mailbox_commands is " +
                                        std::to_string(context_.options.member.mailbox_commands) +
                                        "): retry when some have completed"};
}

/// Completes `pending` and `command`, or returns the reason why this member cannot propose it.
std::optional<Error> Proposer::prepare(RequestId serial, PendingRequest& pending,
                                       consensus::Command& command) {
    if (serial != 0) {
        if (auto error = check_can_commit()) return error;
        if (is_full()) return too_many_pending();
    }
    if (!group_.leader()) return no_leader();
    const bool leads = group_.leads();
    if (pending.as_leader && !leads) {
        return Error{
            ErrorCode::not_leader,
            "cannot send the message or command as the leader: this member is not the leader"};
    }
    if (const auto level = leads ? std::uint16_t{0} : consensus::level_needed_by(command);
        doubts_leader_level(level))
        return refuse_for_level(level, pending.component_request != serial);
    pending.term = group_.term();
    pending.deadline = std::min(pending.deadline, context_.now() + request_timeout);
    const auto* change = std::get_if<consensus::ChangeRegistry>(&command);
    pending.has_parts = change != nullptr && !change->parts.empty();
    pending.is_retime = std::holds_alternative<consensus::Retime>(command);
    if (context_.options.member.role == Role::observer)
        mark_provisional(group_.machine->user_machines(), command);
    if (std::int64_t* const timestamp = leads ? consensus::command_timestamp_of(command) : nullptr)
        *timestamp = context_.clock.realtime().count();
    return std::nullopt;
}

/// Appends or forwards a prepared command. `bytes` is its encoding, or empty.
std::optional<Error> Proposer::submit(RequestId serial, PendingRequest pending,
                                      consensus::Command& command, Payload bytes) {
    if (group_.leads()) {
        if (auto error = inside_.appender->take(command, bytes)) return error;
    } else {
        if (bytes.size() == 0) bytes = context_.copy_budget.charged(consensus::encode(command));
        inside_.forwarder->add(serial, bytes);
        if (base::is_one_of<consensus::CastVote, consensus::CancelAction>(command))
            pending.has_copy = inside_.forwarder->send_copy_ahead(bytes);
    }
    if (consensus::can_be_repeated(command)) pending.commands = std::move(bytes);
    if (serial != 0) requests_.add(serial, std::move(pending));
    return std::nullopt;
}

/// Appends or forwards as much of `run` as the limits allow. `first` is its prepared first command.
Accepted Proposer::submit_run(RequestId serial, const consensus::Command& first,
                              base::PayloadList run) {
    const std::size_t room = context_.options.member.mailbox_commands - requests_.size();
    const bool exceeds_room = run.count() > room;
    if (exceeds_room) run = run.part(0, room);
    Accepted accepted{run.count()};
    if (group_.leads()) {
        accepted = inside_.appender->take_run(first, run);
    } else {
        inside_.forwarder->add_run(serial, run);
    }
    if (exceeds_room && !accepted.error) accepted.error = too_many_pending();
    return accepted;
}

void Proposer::on_turn() {
    go_on_with_changes();
    if (inside_.appender == nullptr) return;
    if (!inside_.provisional.empty()) complete_settled_commands();
    for (const wire::ProposalReply& reply : inside_.appender->on_turn()) refused(reply);
}

void Proposer::stuck(RequestId serial) {
    const auto ended = requests_.take(serial);
    if (!ended) return;
    refuse(serial, *ended, ErrorCode::would_block,
           "the send queue to the leader is full: retry when pending requests have completed");
}

void Proposer::refused(const wire::ProposalReply& reply) {
    std::optional<PendingRequest> ended = requests_.take(reply.request);
    if (!ended) {
        ++context_.drops[DropCause::stale];
        return;
    }
    if (!reply.reason.empty()) return refuse(reply.request, *ended, reply.error, reply.reason);
    if (reply.error == ErrorCode::refused && ended->is_retime) {
        return refuse(reply.request, *ended, reply.error,
                      "election_min is too short for the leader's round trip to a quorum, which "
                      "the leader's metrics show: choose a longer election_min, or first transfer "
                      "leadership to a member with faster links");
    }
    const bool full = reply.error == ErrorCode::would_block;
    if (!full) {
        inside_.refused_in = ended->term;
        inside_.refused_until = context_.now() + context_.timing().election_max;
    }
    refuse(reply.request, *ended, full ? ErrorCode::would_block : ErrorCode::no_leader,
           full ? "the leader has too many uncommitted entries or open votes: retry shortly"
                : "the leader has stepped down or is transferring leadership: retry after the "
                  "leader_elected event");
}

/// Fails a request whose latest attempt was rejected, and keeps it for a retry in two cases. A
/// rejected retry is kept because the outcome of the original attempt is still unknown. A registry
/// change is kept so that a retry reuses its number. The change is then applied only once, even if
/// a duplicate of the rejected attempt still reaches the leader.
void Proposer::refuse(RequestId serial, const PendingRequest& request, ErrorCode code,
                      const std::string& why) {
    if (request.has_copy || request.is_open) return requests_.add(serial, request);
    if (inside_.source_starts.contains(serial)) context_.timers.arm(Timer::backlog, context_.now());
    const auto command = consensus::decode(request.command());
    const bool change = command && std::holds_alternative<consensus::ChangeRegistry>(*command);
    if (request.component_request != serial || change)
        inside_.retries.keep(serial, request, context_.now());
    context_.failed(request.component_request, code, why);
}

void Proposer::settled(MemberId requester, RequestId request, PollId poll) {
    if (requester != context_.self || !requests_.take(request)) return;
    context_.requests.complete(RequestDone{request, {}, 0, poll});
}

void Proposer::failed(MemberId requester, RequestId request, const Error& error) {
    if (requester == context_.self) applied(RequestDone{request, error, 0, {}});
}

void Proposer::opened(const consensus::Poll& proposal) {
    if (proposal.requester != context_.self) return;
    const RequestId serial = proposal.proposal->request;
    std::optional<PendingRequest> pending = requests_.take(serial);
    if (!pending) return;
    if (!std::exchange(pending->is_open, true)) pending->deadline += proposal.timeout;
    requests_.add(serial, std::move(*pending));
}

void Proposer::applied(RequestDone done, bool is_repeated) {
    const RequestId serial = done.request;
    if (inside_.provisional.contains(serial)) return;  // a further attempt of a stored command
    if (const auto start = inside_.source_starts.extract(serial)) {
        context_.timers.arm(Timer::backlog, context_.now());
        if (done.ok()) {
            start.mapped()->stored_in = group_.incarnation();
            source_started_at_ = context_.now();
        }
    }
    if (auto ended = requests_.take(serial)) {
        // Check that the applied entry is this member's own. A clone (a process on a copy of the
        // data directory) can use the same request numbers until the group has detected it.
        // If this member has not retried the request, a clone must be involved if:
        // - the request number is in the log twice (`is_repeated`), or
        // - the request has registry operations (`parts`) but the result has none, or vice versa.
        const bool is_foreign = ended->component_request == serial && done.ok() &&
                                (is_repeated || ended->has_parts == done.parts.empty());
        if (is_foreign)
            return context_.failed(
                serial, ErrorCode::unknown_outcome,
                "the group has applied another request with the same number: if this member's data "
                "directory is a copy, stop the member and run `quorate repair` on it, which "
                "discards the copy's data");
        complete(serial, std::move(*ended), std::move(done));
    } else {
        inside_.retries.settled(serial, std::move(done));
    }
}

bool Proposer::awaits_first_attempts(RequestId first, std::size_t count) const {
    const auto is_first_attempt = [](RequestId serial, const PendingRequest& request) {
        return request.component_request == serial && !request.has_parts && !request.is_open;
    };
    return inside_.source_starts.empty() &&
           requests_.all_of(first, first + count, is_first_attempt);
}

void Proposer::forget_completed(RequestId first, std::size_t count) {
    requests_.erase(first, first + count);
    context_.requests.forget_completed(first, first + count);
}

void Proposer::complete(RequestId serial, PendingRequest&& request, RequestDone done) {
    done.request = request.component_request;
    if (context_.options.member.role != Role::observer ||
        settle_outcome(group_.machine->user_machines(), done)) {
        return context_.requests.complete(std::move(done));
    }
    request.is_open = true;
    requests_.add(serial, std::move(request));
    inside_.provisional.emplace(serial, std::move(done));
}

void Proposer::complete_settled_commands() {
    const consensus::UserMachines& machines = group_.machine->user_machines();
    const std::uint64_t changed_at = machines.control_changed_at();
    if (std::exchange(inside_.checked_at, changed_at) == changed_at) return;
    for (auto next = inside_.provisional.begin(); next != inside_.provisional.end();) {
        const auto entry = next++;
        if (!settle_outcome(machines, entry->second)) continue;
        requests_.take(entry->first);
        context_.requests.complete(std::move(entry->second));
        inside_.provisional.erase(entry);
    }
}

void Proposer::too_old(RequestId serial, bool is_retry) {
    if (inside_.provisional.contains(serial)) return;
    auto ended = requests_.take(serial);
    if (!ended) return;
    const bool retry_is_pending = ended->component_request != serial;
    if (!is_retry && retry_is_pending) return requests_.add(serial, std::move(*ended));
    context_.failed(ended->component_request, retry_too_old());
}

void Proposer::term_began(raft::Term term) {
    requests_.take_if(
        [term](const PendingRequest& each) { return each.term < term && !each.is_open; },
        [this](RequestId serial, const PendingRequest& request) {
            if (request.as_leader && request.component_request != serial)
                return report_earlier_attempts(serial, request);
            lose_track_of(
                serial, request,
                "the outcome is unknown because a leader was elected while the request was "
                "pending: check whether the request took effect before repeating it");
        });
}

void Proposer::on_heartbeat() {
    inside_.retries.expire(context_.now());
    std::erase_if(inside_.source_starts, [this](const auto& each) {
        return !requests_.contains(each.first) && !inside_.retries.find(each.first);
    });
    requests_.take_if(
        [this](const PendingRequest& each) { return each.deadline <= context_.now(); },
        [this](RequestId serial, const PendingRequest& request) {
            lose_track_of(serial, request,
                          "the request timed out after about 5 s: it may still take effect");
        });
}

void Proposer::fail_all(std::string_view why) {
    requests_.take_if([](const PendingRequest&) { return true; },
                      [&](RequestId serial, const PendingRequest& request) {
                          lose_track_of(serial, request, why);
                      });
}

/// Fails a request that is no longer pending with unknown_outcome, and keeps it for a retry.
void Proposer::lose_track_of(RequestId serial, const PendingRequest& request,
                             std::string_view why) {
    if (request.commands.bytes() > 0) inside_.retries.keep(serial, request, context_.now());
    if (auto stored = inside_.provisional.extract(serial)) {
        inside_.retries.settled(serial, std::move(stored.mapped()));
        why =
            "the command is committed, but no full member has confirmed in time that it has "
            "applied it: call retry(), and check with `quorate status` that a full member's "
            "replica is current";
    } else if (request.is_open) {
        why =
            "the proposal's poll has opened, but this member has not learned its outcome: call "
            "retry(), which opens no second poll";
    }
    context_.failed(request.component_request, ErrorCode::unknown_outcome, std::string(why));
}

}  // namespace quorate::group
