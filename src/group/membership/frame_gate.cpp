#include "group/membership/frame_gate.h"

#include <utility>

#include "base/variants.h"

namespace quorate::group {

namespace {

/// Returns whether `body` is addressed to an endpoint, and so carries no receiver id.
bool is_to_anyone(const wire::Body& body) {
    return base::is_one_of<wire::Hello, wire::Beacon, wire::Inspect>(body);
}

/// Returns whether `body` is a kind of frame that leaderless groups use.
bool is_of_a_leaderless_group(const wire::Body& body) {
    return base::is_one_of<wire::Hello, wire::HelloReply, wire::AppMessages, wire::TopicFilter,
                           wire::Properties, wire::Farewell, wire::Beacon, wire::Inspect,
                           wire::Inspection>(body);
}

/// Returns whether `body` is valid only within one incarnation, as any new kind of frame is.
bool is_of_an_incarnation(const wire::Body& body) {
    return !base::is_one_of<wire::Hello, wire::HelloReply, wire::FoundingProposal,
                            wire::FoundingAck, wire::FoundingDone, wire::JoinRequest,
                            wire::JoinReply, wire::StateRequest, wire::StatePiece, wire::Properties,
                            wire::Farewell, wire::Beacon, wire::OtherDeployment, wire::Inspect,
                            wire::Inspection>(body);
}

}  // namespace

std::optional<wire::Frame> FrameGate::read(const Payload& bytes) {
    auto decoded = wire::decode(bytes, context_.options.group);
    if (auto* frame = std::get_if<wire::Frame>(&decoded)) return std::move(*frame);
    const auto& error = std::get<wire::DecodeError>(decoded);
    DropCounters& drops = context_.drops;
    switch (error.drop) {
        case wire::Drop::garbage:
            ++drops[DropCause::garbage];
            break;
        case wire::Drop::other_version:
            ++drops[DropCause::other_version];
            access_.post_notice("dropped a frame with protocol " + error.detail +
                                ": this member supports only version " +
                                std::to_string(wire::protocol_version));
            break;
        case wire::Drop::other_group:
            ++drops[DropCause::other_group];
            break;
        case wire::Drop::too_large:
            ++drops[DropCause::too_large];
            break;
    }
    return std::nullopt;
}

bool FrameGate::lets_in(const wire::Header& header, const wire::Body& body) {
    if (header.sender == context_.self) return false;
    DropCounters& drops = context_.drops;
    // Drop frames from a member that was declared dead, except a Farewell, which is stronger
    // evidence of its death than a refused connection.
    const bool gone =
        peers_.is_dead(header.sender) && !std::holds_alternative<wire::Farewell>(body);
    if (!header.sender || gone) {
        ++drops[DropCause::stale];
        return false;
    }
    const bool to_anyone = is_to_anyone(body);
    if (to_anyone != !header.receiver || (!to_anyone && header.receiver != context_.self)) {
        ++drops[DropCause::wrong_receiver];
        return false;
    }
    if (context_.is_leaderless() && !is_of_a_leaderless_group(body)) {
        ++drops[DropCause::other_incarnation];
        return false;
    }
    if (!is_of_an_incarnation(body)) return true;
    if (context_.is_leaderless()) {
        // A leaderless group has no incarnation, so the header must not name one.
        if (header.incarnation) ++drops[DropCause::other_incarnation];
        return !header.incarnation;
    }
    // The frame must come from this member's incarnation. If this member is in none yet, the frame
    // must come from the incarnation that it is joining or whose founding it accepted.
    const bool ours = group_.machine ? header.incarnation == group_.incarnation()
                                     : joining_.asks(header.incarnation) ||
                                           hold_off_.has_accepted(header.incarnation);
    if (!header.incarnation || !ours) {
        ++drops[DropCause::other_incarnation];
        return false;
    }
    return true;
}

}  // namespace quorate::group
