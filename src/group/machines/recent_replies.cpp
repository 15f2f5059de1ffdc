#include "group/machines/recent_replies.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

namespace {
using consensus::CommandRecord;
constexpr std::size_t reply_header_bytes = CommandRecord::header_bytes + 1;
}  // namespace

RecentReplies::Entry& RecentReplies::Sender::push_back() {
    if (count == slots.size()) {
        std::ranges::rotate(slots, slots.begin() + static_cast<std::ptrdiff_t>(first));
        first = 0;
        slots.resize(std::max<std::size_t>(2 * count, 8));
    }
    return (*this)[count++];
}

void RecentReplies::Sender::pop_front() {
    std::optional<Reply>& reply = slots[first].reply;
    if (reply) bytes -= reply->text.size();
    reply.reset();
    first = (first + 1) & (slots.size() - 1);
    --count;
}

RecentReplies::Entry* RecentReplies::Sender::find(std::uint64_t index) {
    // The search begins with the oldest entry, because outcomes usually arrive in order.
    for (std::size_t begin = 0, end = count, at = 0; begin < end; at = (begin + end) / 2) {
        Entry& entry = (*this)[at];
        if (entry.index == index) return &entry;
        if (entry.index < index) {
            begin = at + 1;
        } else {
            end = at;
        }
    }
    return nullptr;
}

/// A proposal's timestamp may be long before its decision, so its reply ages from the next command.
void RecentReplies::advance_time(std::int64_t now_ns) {
    now_ns_ = now_ns;
    if (!std::exchange(has_undated_, false)) return;
    for (auto& [id, sender] : senders_) {
        for (std::size_t i = sender.count; i > 0 && std::exchange(sender[i - 1].is_undated, false);
             --i)
            sender[i - 1].timestamp_ns = now_ns;
    }
}

void RecentReplies::add(const CommandRecord& command, Reply&& reply) {
    if (!command.is_proposal || command.timestamp_ns > now_ns_) advance_time(command.timestamp_ns);
    const bool own = command.sender == own_;
    if (!own && reply.text.size() > max_bytes) return;
    Sender& sender = senders_[command.sender];
    if (command.index <= sender.last_index) return;
    sender.last_index = command.index;
    sender.bytes += reply.text.size();
    while (sender.count > 0 && (own ? sender.count >= own_limit_
                                    : sender.count >= max_count || sender.bytes > max_bytes))
        sender.pop_front();
    Entry& entry = sender.push_back();
    entry.index = command.index;
    entry.timestamp_ns = now_ns_;
    entry.reply.emplace(std::move(reply));
    entry.is_undated = command.is_proposal;
    has_undated_ |= command.is_proposal;
}

std::optional<RecentReplies::Reply> RecentReplies::take(std::uint64_t index) {
    Sender& sender = senders_[own_];
    std::optional<Reply> reply;
    if (Entry* const entry = sender.find(index); entry != nullptr && entry->reply) {
        sender.bytes -= entry->reply->text.size();
        reply.swap(entry->reply);
        while (sender.count > 0 && !sender[0].reply) sender.pop_front();
    }
    return reply;
}

/// A timestamp far in the future counts as old too, because the leader's clock was then set back.
bool RecentReplies::is_old(const Entry& entry) const {
    const auto [earlier, later] = std::minmax(entry.timestamp_ns, now_ns_);
    return static_cast<std::uint64_t>(later) - static_cast<std::uint64_t>(earlier) > max_age_ns;
}

std::string RecentReplies::encode(std::string encoded) {
    for (auto& [id, sender] : senders_) {
        // This member has its own replies, so the snapshot need not return them to it.
        if (id == own_) continue;
        while (sender.count > 0 && is_old(sender[0])) sender.pop_front();
        for (std::size_t i = 0; i < sender.count; ++i) {
            const Entry& entry = sender[i];
            const Reply& reply = *entry.reply;
            if (encoded.size() + reply_header_bytes + reply.text.size() > max_encoded_bytes) break;
            char header[reply_header_bytes];
            CommandRecord{entry.index, id, entry.timestamp_ns, reply.text.size(), reply.is_repeated}
                .write(header);
            header[CommandRecord::header_bytes] = static_cast<char>(reply.kind);
            encoded.append(header, sizeof header).append(reply.text);
        }
    }
    std::erase_if(senders_, [this](const auto& entry) {
        return entry.first != own_ && entry.second.count == 0;
    });
    return encoded;
}

void RecentReplies::merge(std::string_view encoded) {
    std::erase_if(senders_, [this](const auto& entry) { return entry.first != own_; });
    while (encoded.size() >= reply_header_bytes) {
        const CommandRecord command = CommandRecord::read(encoded.data());
        const auto kind = static_cast<Reply::Kind>(encoded[CommandRecord::header_bytes]);
        encoded.remove_prefix(reply_header_bytes);
        if (command.command_bytes > encoded.size() || kind > Reply::Kind::lost) return;
        const auto bytes = static_cast<std::size_t>(command.command_bytes);
        add(command, {std::string(encoded.substr(0, bytes)), kind, command.is_numbered});
        encoded.remove_prefix(bytes);
    }
}

}  // namespace quorate::group
