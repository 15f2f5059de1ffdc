#include "group/messages/message_order.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

namespace {

/// The limit on out-of-order frames held for all senders together. It equals the default capacity
/// of a link's send queue.
constexpr std::size_t max_held_frames = 16384;
constexpr std::size_t max_held_frames_of_one = 4096;
constexpr std::size_t max_held_bytes = 64 << 20;
/// If consecutive frames keep arriving below the expected message number for this long, the
/// expected number is assumed to be wrong, and the frames are accepted.
constexpr Nanos believed_after = std::chrono::seconds(3);
/// A frame that is still held after this long, while in-order frames keep arriving from its sender,
/// is assumed to be forged and is dropped.
constexpr Nanos held_at_most = std::chrono::seconds(10);

std::size_t held_size_of(const wire::AppMessages& messages) {
    std::size_t bytes = sizeof(MessageOrder::Held);
    for (const wire::AppMessage& message : messages.messages) {
        bytes += sizeof message + message.data.size();
    }
    return bytes;
}

}  // namespace

MessageOrder::Place MessageOrder::place(const wire::Header& from, const wire::AppMessages& messages,
                                        Nanos now) {
    Sender& sender = sender_of(from.sender);
    // An unknown sender's count normally starts at 0. But if senders_ has overflowed, this sender
    // may have been dropped from it, so accept the count in the frame.
    if (sender.heard_at == base::long_ago && forgot_) sender.next = messages.before;
    sender.heard_at = now;
    if (messages.before > sender.next) return hold(sender, from, messages, now);
    if (messages.before < sender.next) {
        if (sender.departed) return Place::late;
        // Frame sequence numbers only increase, so a newer frame with a lower message count means
        // that the sender has restarted its count.
        const bool restarted = messages.sequence > sender.sequence;
        if (!restarted && !is_persistently_behind(sender, messages, now)) return Place::late;
        if (!restarted) add_lost(sender, messages.before - sender.behind_from);
        drop_all(sender);
        sender.next = messages.before;
    }
    take(sender, messages, now);
    return Place::next;
}

void MessageOrder::take(Sender& sender, const wire::AppMessages& messages, Nanos now) {
    sender.next += messages.messages.size();
    sender.sequence = messages.sequence;
    sender.behind_since = base::never;
    if (sender.held.empty()) return;
    // The gap is being filled, so extend the wait.
    sender.give_up_at = now + gap_timeout();
    while (!sender.held.empty() && sender.held.begin()->second.since + held_at_most < now) {
        drop(sender, sender.held.begin());
    }
}

MessageOrder::Place MessageOrder::hold(Sender& sender, const wire::Header& from,
                                       const wire::AppMessages& messages, Nanos now) {
    const auto same = sender.held.find(messages.before);
    if (same != sender.held.end()) {
        if (!same->second.messages.messages.empty() || messages.messages.empty())
            return Place::late;
        drop(sender, same);  // Replace the held frame, which carried only a message count.
    }
    const std::size_t bytes = held_size_of(messages);
    if (held_frames_ >= max_held_frames || sender.held.size() >= max_held_frames_of_one ||
        held_bytes_ + bytes > max_held_bytes) {
        return Place::early;
    }
    if (sender.held.empty()) sender.give_up_at = now + gap_timeout();
    sender.held.emplace(messages.before, Held{from, messages, now});
    ++held_frames_;
    held_bytes_ += bytes;
    return Place::early;
}

/// Returns true once consecutive frames below the expected message number have arrived for
/// believed_after. That happens when a forged frame has advanced the expected number. Frames from
/// an old connection also look late, but they stop soon or are interrupted by frames from the new
/// connection.
bool MessageOrder::is_persistently_behind(Sender& sender, const wire::AppMessages& messages,
                                          Nanos now) {
    if (sender.behind_since == base::never || messages.before != sender.behind_next) {
        sender.behind_since = now;
        sender.behind_from = messages.before;
        sender.behind_frames = 0;
    }
    sender.behind_next = messages.before + messages.messages.size();
    // Require three frames before concluding that `sender.next` is wrong, because two could be late
    // duplicates. One message is enough to reach three: the sender follows it with two frames that
    // only repeat the message count.
    return ++sender.behind_frames >= 3 && sender.behind_since + believed_after <= now;
}

std::optional<MessageOrder::Held> MessageOrder::next_held(MemberId id) {
    if (held_frames_ == 0) return std::nullopt;
    Sender& sender = sender_of(id);
    while (!sender.held.empty() && sender.held.begin()->first <= sender.next) {
        const auto first = sender.held.begin();
        std::optional<Held> next;
        if (first->first == sender.next) next = first->second;
        drop(sender, first);
        if (!next) continue;
        sender.next += next->messages.messages.size();
        sender.sequence = std::max(sender.sequence, next->messages.sequence);
        return next;
    }
    return std::nullopt;
}

MemberId MessageOrder::give_up_waiting(Nanos now) {
    if (held_frames_ == 0) return {};
    for (auto& [id, sender] : senders_) {
        if (sender.held.empty() || now < sender.give_up_at) continue;
        skip_gap(id);
        sender.give_up_at = now + gap_timeout();
        return id;
    }
    return {};
}

bool MessageOrder::skip_gap(MemberId id) {
    const auto known = senders_.find(id);
    if (known == senders_.end() || known->second.held.empty()) return false;
    Sender& sender = known->second;
    const std::uint64_t first = sender.held.begin()->first;
    add_lost(sender, first - sender.next);
    sender.next = first;
    return true;
}

void MessageOrder::skip_to(MemberId id, std::uint64_t count) {
    if (count == 0) return;
    Sender& sender = sender_of(id);
    if (count <= sender.next) return;
    // Report no loss if this sender's record is new and `senders_` has overflowed (`forgot_`). The
    // messages may have been delivered, and counted in an earlier record that was then evicted.
    if (sender.heard_at != base::long_ago || !forgot_) add_lost(sender, count - sender.next);
    sender.next = count;
}

void MessageOrder::set_departed(MemberId id, bool departed) {
    if (departed != has_departed(id)) sender_of(id).departed = departed;
}

bool MessageOrder::has_departed(MemberId id) const {
    const auto known = senders_.find(id);
    return known != senders_.end() && known->second.departed;
}

void MessageOrder::on_local_stall(Nanos now) {
    if (held_frames_ == 0) return;
    for (auto& [id, sender] : senders_) sender.give_up_at = now + gap_timeout();
}

void MessageOrder::add_lost(Sender& sender, std::uint64_t count) {
    sender.lost += count;
    some_lost_ = true;
}

std::uint64_t MessageOrder::take_lost(MemberId id) {
    return some_lost_ ? std::exchange(sender_of(id).lost, 0) : 0;
}

void MessageOrder::forget(MemberId sender) {
    const auto known = senders_.find(sender);
    if (known == senders_.end()) return;
    drop_all(known->second);
    senders_.erase(known);
}

void MessageOrder::clear() {
    senders_.clear();
    forgot_ = some_lost_ = false;
    held_frames_ = held_bytes_ = 0;
}

MessageOrder::Sender& MessageOrder::sender_of(MemberId id) {
    const auto known = senders_.find(id);
    if (known != senders_.end()) return known->second;
    if (senders_.size() >= most_) forget_one();
    return senders_[id];
}

void MessageOrder::forget_one() {
    // Evict a sender that has left the group if there is one, because its message count is not
    // needed to detect further losses. Otherwise evict the sender that was heard least recently.
    const auto oldest = std::ranges::min_element(senders_, {}, [](const auto& each) {
        return std::pair(!each.second.departed, each.second.heard_at);
    });
    forgot_ |= !oldest->second.departed;
    forget(oldest->first);
}

void MessageOrder::drop(Sender& sender, std::map<std::uint64_t, Held>::iterator held) {
    --held_frames_;
    held_bytes_ -= held_size_of(held->second.messages);
    sender.held.erase(held);
}

void MessageOrder::drop_all(Sender& sender) {
    while (!sender.held.empty()) drop(sender, sender.held.begin());
}

// ---- at the sender ----

SentMessages::Receiver& SentMessages::to(MemberId id) {
    const auto known = receivers_.find(id);
    if (known != receivers_.end()) return known->second;
    if (receivers_.size() >= most_) {
        const auto last_sent = [](const auto& each) { return each.second.last; };
        receivers_.erase(std::ranges::min_element(receivers_, {}, last_sent));
    }
    return receivers_[id];
}

SentMessages::Receiver SentMessages::peek(MemberId id) const {
    const auto known = receivers_.find(id);
    return known != receivers_.end() ? known->second : Receiver{};
}

void SentMessages::add(Receiver& receiver, std::size_t messages, Nanos now) {
    receiver.count += messages;
    receiver.last = now;
    schedule_count(receiver, now);
}

void SentMessages::schedule_count(Receiver& receiver, Nanos now) {
    receiver.send_count_at = now + timing_.heartbeat / 2;
    receiver.repeat_count = true;
    next_ = std::min(next_, receiver.send_count_at);
}

void SentMessages::heard_again(MemberId id, Nanos since, Nanos now) {
    const auto known = receivers_.find(id);
    if (known != receivers_.end() && known->second.last + reconnect_time >= since) {
        schedule_count(known->second, now);
    }
}

}  // namespace quorate::group
