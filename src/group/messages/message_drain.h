// Waits until the receivers have read this member's unreplicated messages. Otherwise a Leave entry
// or a successor's heartbeat (MessageSubsystem::holds_back()) could overtake them on another link.
//
// A Hello is queued behind the messages on each link, so its reply acknowledges them.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "group/messages/messages.h"

namespace quorate::group {

class MessageDrain : Services {
public:
    /// Requests a Hello with the given nonce, queued behind the messages to the given member.
    using Challenge = std::function<void(MemberId, std::uint64_t)>;
    MessageDrain(const Services& services, Challenge challenge)
        : Services(services), challenge_(std::move(challenge)) {}

    /// Starts waiting for an acknowledgement from each member that was recently sent a message,
    /// and has been heard since `heard_since`. Call Messages::flush() first.
    void begin(Messages& messages, Nanos timeout, Nanos heard_since = base::long_ago);
    /// Requests the Hellos. Returns true once every receiver has replied or is gone, or
    /// the timeout has passed.
    bool on_turn();
    /// Handles a HelloReply. Returns false if it does not belong to the drain.
    bool acknowledge(MemberId from, std::uint64_t nonce);
    /// Returns whether every receiver has replied or is gone.
    bool is_complete() const { return pending_.empty(); }

private:
    const Challenge challenge_;
    std::vector<MemberId> pending_;
    /// Every resent Hello reuses this nonce, so that a late reply to an earlier Hello still counts.
    std::optional<std::uint64_t> nonce_;
    Nanos deadline_{};
};

}  // namespace quorate::group
