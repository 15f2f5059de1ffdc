// Request/response messaging between members. Questions and answers travel as unreplicated
// messages (messages.h), and a number matches each answer to its question.
//
//   questions.ask(command);              // completes with the answer, or times out
//   questions.answer(command);
//   questions.arrived(from, message);    // a question, or an answer
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "group/messages/messages.h"

namespace quorate::group {

class RequestResponse : Services {
public:
    RequestResponse(const Services& services, Messages& messages)
        : Services(services), messages_(messages) {}

    // ---- requests from the component ----
    void ask(io::Ask& command);
    void answer(io::Answer& command);

    // ---- messages from other members ----
    void arrived(MemberId from, const wire::AppMessage& message);

    // ---- timeouts ----
    /// Fails the questions that have timed out or whose receiver has left the group.
    void on_heartbeat();
    /// Calls on_heartbeat() if a question may have timed out, and arms Timer::questions.
    void on_turn() {
        if (context_.now() >= first_timeout_) on_heartbeat();
        context_.timers.arm(Timer::questions, first_timeout_);
    }
    /// Forgets the received questions when the incarnation ends. RequestLedger fails the sent ones.
    void forget_received() { waiting_.clear(); }

private:
    void answered(MemberId from, const wire::AppMessage& message);
    bool send(MemberId to, wire::AppMessage::Address address, std::uint32_t number, Payload data,
              raft::Term leader_term = 0);

    /// The limit on received questions that await an answer. The oldest is dropped first.
    static constexpr std::size_t max_unanswered = 1024;
    /// A question that this member has sent and that awaits an answer.
    struct Asked {
        RequestId request = 0;
        MemberId to;
        Nanos until{};
    };
    /// A received question that the component has not answered yet.
    struct Waiting {
        QuestionId question;
        MemberId from;
        std::uint32_t number = 0;
    };

    Messages& messages_;
    std::map<std::uint32_t, Asked> asked_;
    std::uint32_t last_number_ = 0;
    Nanos first_timeout_ = base::never;
    std::deque<Waiting> waiting_;  ///< The received questions that await an answer, oldest first.
};

}  // namespace quorate::group
