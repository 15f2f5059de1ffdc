#include "group/messages/mirrors.h"
#include "base/shared_array.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace quorate::group {

namespace {

/// Returns how many blocks of `bytes` may be unacknowledged. The window lets a receiver be a few
/// cycles late without missing the leader's last block, and limits the delay that blocks add to
/// other frames on the link.
std::size_t block_window(std::uint64_t bytes) {
    return static_cast<std::size_t>(
        std::clamp<std::uint64_t>((64 << 10) / std::max<std::uint64_t>(bytes, 1), 2, 16));
}

}  // namespace

void Mirrors::follow_component() {
    const auto channels = mailbox_.mirrors();
    const auto id_of = [](const auto& channel) { return channel->id; };
    if (std::ranges::equal(channels, mirrors_, {}, id_of, &OpenMirror::id)) return;
    std::vector<OpenMirror> open;
    for (const auto& channel : channels) {
        const auto known = std::ranges::find(mirrors_, channel->id, &OpenMirror::id);
        open.push_back(known != mirrors_.end() ? std::move(*known)
                                               : OpenMirror{channel.get(), channel->id});
    }
    mirrors_ = std::move(open);
}

Mirrors::OpenMirror* Mirrors::find(std::string_view name) {
    const auto found = std::ranges::find_if(
        mirrors_, [name](const OpenMirror& mirror) { return mirror.channel->name == name; });
    return found == mirrors_.end() ? nullptr : &*found;
}

void Mirrors::on_turn() {
    follow_component();
    if (mirrors_.empty()) return;
    const bool takes_part =
        group_.raft && context_.joined && context_.options.member.role != Role::witness;
    const FencingToken token =
        takes_part ? FencingToken{group_.epoch(), group_.term()} : FencingToken{};
    const bool leader_changed = token != token_ || group_.leader() != leader_;
    token_ = token;
    leader_ = group_.leader();
    if (!takes_part) return;
    for (OpenMirror& mirror : mirrors_) {
        if (std::exchange(mirror.epoch, token.epoch) != token.epoch) {
            mirror.channel->discard_above(token.epoch, context_.time.elapsed);
            mirror.rejected = {};
            mirror.subscribers.clear();
        }
        if (leader_changed) mirror.ask_voters_at = base::long_ago;
        subscribe(mirror);
        const base::BlockVersion own = mirror.channel->own.load().version;
        if (std::exchange(mirror.published, own) == own) continue;
        std::optional<Block> copy;
        for (auto& [id, subscriber] : mirror.subscribers) offer(mirror, id, subscriber, copy);
    }
}

/// Subscribes to the other voters as well as to the leader. One of them may have a newer block than
/// a new leader, and any of them may publish next.
void Mirrors::subscribe(OpenMirror& mirror) {
    const Nanos now = context_.now();
    const Timing& timing = context_.timing();
    if (now >= mirror.ask_voters_at) {
        mirror.ask_voters_at = now + timing.peer_timeout / 2;
        mirror.ask_leader_at = now;
        for (const MemberId id : group_.raft->configuration().voters) {
            if (id != leader_) request(mirror, id);
        }
        std::erase_if(mirror.subscribers, [&](const auto& entry) {
            return !group_.has(entry.first) ||
                   entry.second.requested_at + 2 * timing.peer_timeout < now;
        });
    }
    if (now < mirror.ask_leader_at) return;
    mirror.ask_leader_at = now + timing.heartbeat;
    request(mirror, leader_);
}

base::BlockVersion Mirrors::newest_seen(const OpenMirror& mirror) const {
    return std::max(mirror.channel->newest().value_or(io::BlockHeader{}).version, mirror.rejected);
}

void Mirrors::request(const OpenMirror& mirror, MemberId to) {
    const MemberRecord* const member = group_.find(to);
    if (member == nullptr || to == context_.self || member->role == Role::witness ||
        member->level < consensus::level_of_machines || peers_.is_dead(to)) {
        return;
    }
    const io::MirrorChannel& channel = *mirror.channel;
    sender_.send_to(to, wire::MirrorRequest{
                            base::RecyclingString(channel.name), newest_seen(mirror),
                            static_cast<std::uint32_t>(channel.capacity), context_.time.elapsed});
}

void Mirrors::handle(MemberId from, const wire::MirrorRequest& request) {
    OpenMirror* const mirror = find(request.name);
    if (mirror == nullptr || !group_.has(from)) return;
    Subscriber& subscriber = mirror->subscribers[from];
    subscriber.capacity = request.capacity;
    subscriber.clock_offset = request.sent - context_.time.elapsed;
    subscriber.requested_at = context_.now();
    auto& unacknowledged = subscriber.unacknowledged;
    while (!unacknowledged.empty() && unacknowledged.front() <= request.newest) {
        unacknowledged.pop_front();
    }
    // A block that stays unacknowledged was probably lost with its connection. Free only one slot
    // of the window, in case the link is merely slow.
    const bool timed_out = subscriber.sent_at + context_.timing().election_min < context_.now();
    if (timed_out && !unacknowledged.empty()) unacknowledged.pop_back();
    subscriber.has = timed_out || unacknowledged.empty() ? request.newest : unacknowledged.back();
    std::optional<Block> copy;
    offer(*mirror, from, subscriber, copy);
}

void Mirrors::offer(const OpenMirror& mirror, MemberId to, Subscriber& subscriber,
                    std::optional<Block>& copy) {
    const io::MirrorChannel& channel = *mirror.channel;
    const std::optional<io::BlockHeader> newest = copy ? copy->header : channel.newest();
    if (!newest || newest->version <= subscriber.has ||
        subscriber.unacknowledged.size() >= block_window(newest->size) || peers_.is_dead(to)) {
        return;
    }
    if (!copy) {
        // The component may publish a larger block at any time, so allow for the whole capacity.
        auto bytes = base::shared_array_for_overwrite<std::byte>(channel.capacity);
        const io::BlockHeader header = *channel.newest({bytes.get(), channel.capacity});
        const std::string_view data(reinterpret_cast<const char*>(bytes.get()),
                                    static_cast<std::size_t>(header.size));
        copy = Block{header, Payload(data, std::move(bytes))};
    }
    const io::BlockHeader& header = copy->header;
    const bool sent = sender_.send_to(
        to, wire::MirrorBlock{base::RecyclingString(channel.name), header.version,
                              header.published + subscriber.clock_offset,
                              static_cast<std::uint32_t>(header.size),
                              header.size <= subscriber.capacity ? copy->data : Payload()});
    if (!sent) return;
    subscriber.has = header.version;
    subscriber.unacknowledged.push_back(header.version);
    subscriber.sent_at = context_.now();
}

void Mirrors::handle(MemberId from, const wire::MirrorBlock& block) {
    OpenMirror* const mirror = find(block.name);
    if (mirror == nullptr || !group_.has(from)) return;
    // A block with a token from the future would outrank all others. If the token is genuine, the
    // block is requested again when this member learns of the term.
    if (block.version.token > FencingToken{group_.epoch(), group_.term()}) {
        ++context_.drops.stale;
        return;
    }
    io::MirrorChannel& channel = *mirror->channel;
    if (block.version <= newest_seen(*mirror)) return;
    if (block.size > channel.capacity) {
        mirror->rejected = block.version;
        channel.rejected_bytes.store(block.size);
    } else if (block.data.size() == block.size) {
        channel.received.store(
            {block.version, std::min(block.published, context_.time.elapsed), block.size},
            block.data.view().data());
        channel.rejected_bytes.store(0);
    }
    if (++mirror->unacknowledged < block_window(block.size) / 4) return;
    mirror->unacknowledged = 0;
    request(*mirror, from);
}

}  // namespace quorate::group
