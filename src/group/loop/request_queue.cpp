#include "group/loop/request_queue.h"

#include <algorithm>

#include "base/variants.h"
#include "consensus/ordered_bytes.h"
#include "group/membership/discovery_rules.h"
#include "group/messages/pub_sub.h"
#include "wire/long_tail.h"

namespace quorate::group {

namespace {

RequestId request_of(const io::Command& command) {
    return std::visit([](const auto& each) { return each.request; }, command);
}

/// Returns the number after that of the command's last request.
RequestId end_of(const io::Command& command) {
    if (const auto* changes = std::get_if<io::SendTransaction>(&command)) return changes->end();
    const auto* run = std::get_if<io::SendOrdered>(&command);
    return run != nullptr ? run->end() : request_of(command) + 1;
}

bool wants_result(const io::Command& command) {
    if (const auto* vote = std::get_if<io::StartPoll>(&command)) return vote->wants_result;
    const auto* action = std::get_if<io::RequestAction>(&command);
    return action != nullptr && action->wants_result;
}

io::Handling handling_of(const io::Command& command) {
    return std::visit(
        []<class Request>(const Request&) {
            if constexpr (requires { Request::handling; }) return Request::handling;
            return io::Handling{};
        },
        command);
}

bool starts_proposal(const io::Command& command) {
    const auto* poll = std::get_if<io::StartPoll>(&command);
    return poll != nullptr && !poll->machine.empty();
}

/// Returns consensus::level_needed_by() of the log command that `command` becomes.
std::uint16_t level_needed_by(const io::Command& command) {
    const auto* poll = std::get_if<io::StartPoll>(&command);
    const auto* action = std::get_if<io::RequestAction>(&command);
    if ((poll != nullptr && !poll->voters.empty()) ||
        (action != nullptr && !action->voters.empty()))
        return consensus::level_of_voters;
    const auto* message = std::get_if<io::SendOrdered>(&command);
    const bool is_numbered = message != nullptr && message->is_numbered;
    return is_numbered || starts_proposal(command) ? consensus::level_of_exactly_once
                                                   : std::uint16_t{0};
}

/// Returns whether the group rejects `command` once it has applied a later request of this kind
/// (consensus::SeenRequests).
bool is_deduplicated(const io::Command& command) {
    return base::is_one_of<io::SendOrdered, io::SendTransaction>(command) ||
           starts_proposal(command);
}

/// Returns the data of an unreplicated message, question or answer, which is put into a frame as it
/// is. Returns null for any other command, including Publish.
Payload* unencoded_data_of(io::Command& command) {
    if (auto* message = std::get_if<io::SendToGroup>(&command)) return &message->data;
    if (auto* message = std::get_if<io::SendToMember>(&command)) return &message->data;
    if (auto* message = std::get_if<io::SendToLeader>(&command)) return &message->data;
    if (auto* question = std::get_if<io::Ask>(&command)) return &question->data;
    if (auto* answer = std::get_if<io::Answer>(&command)) return &answer->data;
    return nullptr;
}
}  // namespace

/// Handles the backlog and then `commands`, in order, until this loop iteration has copied its
/// limit of bytes (core/copy_budget.h). Appends the remaining commands to the backlog, except
/// ActionWoke, which is always handled at once.
void RequestQueue::take_commands(std::span<io::Command> commands) {
    while (!backlog_.empty() && try_command(backlog_.front())) backlog_.pop_front();
    for (io::Command& command : commands) {
        if (std::holds_alternative<io::ActionWoke>(command)) {
            route_(command, {});  // This is a notification, so it may overtake requests.
        } else if (!backlog_.empty() || !try_command(command)) {
            backlog_.push_back(std::move(command));
        }
    }
}

/// Handles `command`, or returns false if the copy budget is spent. The caller must then retry
/// `command` before any other.
bool RequestQueue::try_command(io::Command& command) {
    if (!context_.life.has_stopped() && !context_.life.is_leaving()) {
        // Propose the queued requests first. If a later request overtook them, the state machine
        // would treat their numbers as already settled.
        if (!early_requests_.empty()) go_on_with_requests();
        if (context_.copy_budget.is_spent()) return false;
        if (!staged_) stage_if_long(command);
        if (staged_) {
            if (!staged_->advance(context_.copy_budget)) return false;
            if (Payload* const data = unencoded_data_of(command)) *data = staged_->data();
        }
    }
    on_command(command, std::move(staged_));
    return true;
}

/// If the command's data is large, sets up staged_ to copy it over one or more loop iterations. For
/// ordered and published messages, the reason is that encoding the data at once would exceed one
/// iteration's copy budget. For other messages, the frame would otherwise reference the caller's
/// buffer, which the caller may reuse before the frame is sent.
void RequestQueue::stage_if_long(io::Command& command) {
    if (Payload* const data = unencoded_data_of(command)) {
        if (data->size() <= wire::longest_copied_payload) return;
        staged_ = std::make_unique<StagedCopy>(std::exchange(*data, {}), 0);
        return;
    }
    const auto stage = [this](Payload& data, std::size_t header_bytes) {
        if (data.size() <= context_.options.copied_a_turn) return;
        staged_ = std::make_unique<StagedCopy>(std::exchange(data, {}), header_bytes);
    };
    if (auto* news = std::get_if<io::Publish>(&command)) {
        stage(news->data, PubSub::header_bytes(*news));
    }
    if (auto* message = std::get_if<io::SendOrdered>(&command)) {
        if (message->following.empty()) stage(message->data, consensus::ordered_head_bytes);
    } else if (const auto* again = std::get_if<io::RetryOrdered>(&command)) {
        Payload kept = proposer_.message_to_retry(again->of + context_.outbox.requests_before());
        stage(kept, consensus::ordered_head_bytes);
    }
}

void RequestQueue::on_command(io::Command& command, std::unique_ptr<StagedCopy> staged) {
    // Each run of a member numbers its requests from 1. The offset makes them unique across runs.
    std::visit([this](auto& each) { each.request += context_.outbox.requests_before(); }, command);
    if (auto* again = std::get_if<io::RetryOrdered>(&command)) {
        again->of += context_.outbox.requests_before();
    }
    const RequestId request = request_of(command);
    const RequestId end = end_of(command);
    const io::Handling handling = handling_of(command);
    context_.requests.open(request, end, handling.wait);
    if (wants_result(command)) context_.outbox.expect_result(request);
    const bool leaves = std::holds_alternative<io::LeaveGroup>(command);
    if (context_.life.has_stopped() || (context_.life.is_leaving() && !leaves)) {
        context_.failed(request, end,
                        {ErrorCode::left, "this member has left or is leaving the group"});
        return;
    }
    if (context_.is_leaderless() && handling.needs != io::Needs::nothing) {
        context_.failed(
            request, end,
            {ErrorCode::not_coordinated,
             "this request needs a leader, and a leaderless group (kind membership) has none: use "
             "Kind::coordinated"});
        return;
    }
    if (std::holds_alternative<io::RequestAction>(command)) clocks_.wall().note_action(now());
    const bool waits = !early_requests_.empty() || must_queue(command);
    // Once this member has joined, let votes and cancellations bypass `early_requests_`. They refer
    // to existing polls, so they need not wait behind a new timed action that is queued until the
    // voters' wall clocks have been measured.
    const bool overtakes =
        context_.life.was_led() && base::is_one_of<io::SendVote, io::CallOffAction>(command);
    // A registry change that overtook such a queued request would make it fail with too_late.
    const bool keeps_order =
        is_deduplicated(command) &&
        std::ranges::any_of(early_requests_, is_deduplicated, &EarlyRequest::command);
    if (keeps_order || (waits && !overtakes && handling.needs == io::Needs::leader)) {
        context_.requests.open(request, end, Wait::leader);
        early_requests_.push_back({std::move(command), now() + request_timeout, std::move(staged)});
        return;
    }
    route_(command, {staged.get()});
}

/// Returns whether this member is likely to join the group soon for the first time, so that
/// requests should wait instead of failing.
bool RequestQueue::is_joining_first_group() const {
    if (context_.life.was_led()) return false;
    // If this member has joined and is leaving for good, its requests may still wait, so that they
    // get into the log before its Leave entry.
    if (context_.life.is_leaving() && (!context_.life.is_joined() || context_.life.stays_member()))
        return false;
    // Without a quorum the wait could be endless, because the other members may stay down.
    if (group_.raft) return watch_.has_quorum();
    // Outside an incarnation, expect to join if this member has just started (`hold_off_`), or if
    // any peer answers Hellos.
    const auto& others = peers_.all();
    return hold_off_.withholds(context_.time) ||
           std::any_of(others.begin(), others.end(), [this](const auto& other) {
               return answers(context_, peers_, other.second);
           });
}

/// Returns whether a request must wait in `early_requests_`. All requests wait while this member
/// joins for the first time. A timed action may also wait for the first measurement of the majority
/// time (the median of the voters' wall clocks), and a request that raises the protocol level for
/// the leader's announcement of its level. A numbered command may wait for the start of its source.
bool RequestQueue::must_queue(const io::Command& command) const {
    const auto* message = std::get_if<io::SendOrdered>(&command);
    if (message != nullptr && proposer_.awaits_source_start(*message)) return true;
    if (proposer_.doubts_leader_level(level_needed_by(command)) && !context_.life.is_leaving() &&
        peers_.level_of(group_.leader()) == 0) {
        verify(group_.leader());
        return true;
    }
    const auto* action = std::get_if<io::RequestAction>(&command);
    return is_joining_first_group() || (action != nullptr && group_.leader() &&
                                        !context_.life.is_leaving() && clocks_.must_wait(*action));
}

bool RequestQueue::awaits_source_start() const {
    if (early_requests_.empty()) return false;
    const auto* message = std::get_if<io::SendOrdered>(&early_requests_.front().command);
    return message != nullptr && proposer_.awaits_source_start(*message);
}

/// Handles the queued requests in order. A request leaves the queue when its deadline passes or
/// must_queue() becomes false. It is then handled like a new request, and so fails if this member
/// has not joined.
void RequestQueue::go_on_with_requests() {
    if (!context_.life.was_led() && !proposer_.check_can_commit()) context_.life.mark_as_led();
    while (!early_requests_.empty() && !context_.copy_budget.is_spent()) {
        EarlyRequest& first = early_requests_.front();
        first.deadline = std::max(first.deadline, proposer_.earliest_timeout());
        if (must_queue(first.command) && now() < first.deadline) return;
        // Dequeue the request first: it is not queued again, even if it fails.
        EarlyRequest next = std::move(first);
        early_requests_.pop_front();
        context_.requests.open(request_of(next.command), end_of(next.command),
                               handling_of(next.command).wait);
        route_(next.command, {next.staged.get(), next.deadline});
    }
}

}  // namespace quorate::group
