#include "group/messages/request_response.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

void RequestResponse::ask(io::Ask& command) {
    // Mix the restart count into the number, so that a late answer to a question from before a
    // restart does not match a new question.
    const std::uint32_t number =
        ++last_number_ ^ static_cast<std::uint32_t>(context_.run * 2654435761U);
    const Nanos until = context_.now() + command.timeout;
    // Register the question before sending it, because a question to this member itself is
    // delivered, and may be answered, inside send().
    asked_[number] = {command.request, command.to, until};
    first_timeout_ = std::min(first_timeout_, until);
    if (send(command.to, wire::AppMessage::Address::question, number, std::move(command.data),
             command.leader_term)) {
        return;
    }
    asked_.erase(number);
    context_.failed(command.request, ErrorCode::would_block,
                    "cannot ask the question: the send queue to its recipient is full; retry after "
                    "a short delay");
}

void RequestResponse::answer(io::Answer& command) {
    const auto question = std::ranges::find(waiting_, command.question, &Waiting::question);
    if (question == waiting_.end() || !group_.has(question->from)) {
        context_.failed(
            command.request, ErrorCode::too_late,
            "cannot answer the question: it is unknown or already answered, it was dropped to make "
            "room for newer questions, or its sender is no longer in the group");
        return;
    }
    if (!send(question->from, wire::AppMessage::Address::answer, question->number,
              std::move(command.data))) {
        context_.failed(command.request, ErrorCode::would_block,
                        "cannot answer the question: the send queue to its sender is full; retry "
                        "after a short delay");
        return;
    }
    waiting_.erase(question);
    context_.done(command.request);
}

bool RequestResponse::send(MemberId to, wire::AppMessage::Address address, std::uint32_t number,
                           Payload data, raft::Term leader_term) {
    return messages_.send_alone(to, {address, context_.message_time(), std::move(data), number},
                                leader_term);
}

void RequestResponse::arrived(MemberId from, const wire::AppMessage& message) {
    if (message.address != wire::AppMessage::Address::question) return answered(from, message);
    Question question{{}, from, message.data};
    if (context_.options.member.autoreply) {
        send(from, wire::AppMessage::Address::answer, message.question, {});
    } else {
        question.question = context_.random.id<QuestionId>();
        if (waiting_.size() == max_unanswered) waiting_.pop_front();
        waiting_.push_back({question.question, from, message.question});
    }
    context_.outbox.post(std::move(question));
}

void RequestResponse::answered(MemberId from, const wire::AppMessage& message) {
    const auto question = asked_.find(message.question);
    if (question == asked_.end() || question->second.to != from) {
        ++context_.drops[DropCause::stale];
        return;
    }
    RequestDone done{question->second.request, {}, 0, {}};
    done.data = message.data;
    asked_.erase(question);
    context_.requests.complete(std::move(done));
}

void RequestResponse::on_heartbeat() {
    first_timeout_ = base::never;
    for (auto next = asked_.begin(); next != asked_.end();) {
        const auto each = next++;
        const Asked& asked = each->second;
        if (!group_.has(asked.to)) {
            context_.failed(
                asked.request, ErrorCode::unknown_member,
                "the recipient left the group or was evicted before answering the question");
        } else if (asked.until <= context_.now()) {
            context_.failed(asked.request, ErrorCode::timeout, "timed out waiting for the answer");
        } else {
            first_timeout_ = std::min(first_timeout_, asked.until);
            continue;
        }
        asked_.erase(each);
    }
}

}  // namespace quorate::group
