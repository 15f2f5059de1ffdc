// Holds back a leader's TimeoutNow until the receivers have read the leader's unreplicated
// messages. A receiver that learned of the successor first would drop them as a former leader's.
//
// Raft treats the delay as network latency. The lease has already ended, so the wait is bounded and
// skips unresponsive receivers.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "group/messages/message_drain.h"

namespace quorate::group {

class HandOverDelay : Services {
public:
    HandOverDelay(const Services& services, Messages& messages, MessageDrain::Challenge challenge)
        : Services(services), messages_(messages), drain_(services, std::move(challenge)) {}

    /// Returns true if `outgoing` must not be sent yet. take_due() then returns it later.
    bool hold(const raft::Outgoing& outgoing) {
        if (!std::holds_alternative<raft::TimeoutNow>(outgoing.message)) return false;
        // The transfer fails after election_max, and the successor needs a part of that time.
        const Timing& timing = context_.timing();
        drain_.begin(messages_,
                     std::min<Nanos>(context_.options.drain_timeout, timing.election_max / 2),
                     context_.now() - timing.election_min);
        held_ = drain_.on_turn() ? std::nullopt : std::optional(outgoing);
        return held_.has_value();
    }

    /// Returns the held message once its wait is over, otherwise nullopt.
    std::optional<raft::Outgoing> take_due() {
        if (!group_.leads()) held_.reset();
        if (!held_ || !drain_.on_turn()) return std::nullopt;
        return std::exchange(held_, std::nullopt);
    }

    /// Handles a HelloReply. Returns false if it does not belong to this wait.
    bool acknowledge(MemberId from, std::uint64_t nonce) { return drain_.acknowledge(from, nonce); }

private:
    Messages& messages_;
    MessageDrain drain_;
    std::optional<raft::Outgoing> held_;
};

}  // namespace quorate::group
