#include "group/messages/message_drain.h"

namespace quorate::group {

namespace {
/// The drain does not wait for messages that were sent longer ago than this. If they have not
/// arrived, the receiver reports their loss.
constexpr Nanos longest_transit = std::chrono::seconds(10);
}  // namespace

void MessageDrain::begin(Messages& messages, Nanos timeout, Nanos heard_since) {
    messages.stop_awaiting_filters();
    deadline_ = now() + timeout;
    pending_.clear();
    nonce_.reset();
    for (const MemberRecord& member : group_.roster()) {
        const Peer* peer = peers_.find(member.id);
        const Nanos heard_at = peer != nullptr ? peer->heard_at : base::long_ago;
        if (heard_at >= heard_since && messages.sent_to(member.id).last + longest_transit > now())
            pending_.push_back(member.id);
    }
}

bool MessageDrain::on_turn() {
    std::erase_if(pending_, [this](MemberId id) { return !group_.has(id) || peers_.is_dead(id); });
    if (pending_.empty() || context_.now() >= deadline_) return true;
    if (!nonce_) nonce_ = context_.random.next();
    for (const MemberId id : pending_) challenge_(id, *nonce_);
    context_.wake_at(deadline_);
    return false;
}

bool MessageDrain::acknowledge(MemberId from, std::uint64_t nonce) {
    if (nonce_ != nonce) return false;
    std::erase(pending_, from);
    return true;
}

}  // namespace quorate::group
