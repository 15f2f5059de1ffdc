#include "group/messages/message_drain.h"

#include <algorithm>

namespace quorate::group {

namespace {
/// The drain does not wait for messages that were sent longer ago than this. If they have not
/// arrived, the receiver reports their loss.
constexpr Nanos longest_transit = std::chrono::seconds(10);
}  // namespace

void MessageDrain::begin(const Messages& messages) {
    began_at_ = send_at_ = context_.now();
    for (const MemberRecord& member : group_.roster()) {
        if (messages.sent_to(member.id).last + longest_transit > began_at_)
            pending_.push_back(member.id);
    }
}

bool MessageDrain::on_turn() {
    std::erase_if(pending_, [this](MemberId id) { return !group_.has(id) || peers_.is_dead(id); });
    const Nanos deadline = began_at_ + context_.options.drain_timeout;
    if (pending_.empty() || context_.now() >= deadline) return true;
    if (context_.now() >= send_at_) {
        send_at_ = context_.now() + context_.timing().heartbeat;
        wire::Hello hello = make_hello_();
        if (!nonce_) nonce_ = hello.nonce;
        hello.nonce = *nonce_;
        const wire::Frame frame = sender_.frame_to({}, std::move(hello));
        // Use send_bytes() to queue the Hello behind the messages. FrameSender::send() would let
        // the Hello overtake them, so its reply would not prove that they have arrived.
        for (const MemberId id : pending_) {
            sender_.send_bytes(sender_.endpoint_of(id), wire::encode_for_sending(frame));
        }
    }
    context_.wake_at(std::min(send_at_, deadline));
    return false;
}

bool MessageDrain::acknowledge(MemberId from, std::uint64_t nonce) {
    if (nonce_ != nonce) return false;
    std::erase(pending_, from);
    return true;
}

}  // namespace quorate::group
