#include "group/core/frame_sender.h"

#include <algorithm>

#include "base/variants.h"

namespace quorate::group {

namespace {

/// The smallest backlog of bulk data (see note_bulk()) for which has_bulk_for() returns true. A
/// smaller backlog delays the next frame by at most 0.13 s, even at 1 Mbit/s.
constexpr std::size_t least_bulk_bytes = 16 << 10;
/// An Append bypasses the send queue only if at least this much bulk data is queued. With less, the
/// queue may hold mostly earlier Appends, and overtaking them does harm: the follower would reject
/// the out-of-order Append, and Raft would resend all entries in flight.
constexpr std::size_t least_overtaken_bytes = 64 << 10;

/// Returns whether `body` may overtake queued frames. That is allowed for frames that must arrive
/// before a timeout expires and whose meaning does not depend on earlier frames.
bool is_sign_of_life(const wire::Body& body) {
    const auto* raft = std::get_if<wire::RaftFrame>(&body);
    if (raft != nullptr) return raft::is_sign_of_life(raft->message);
    return base::is_one_of<wire::Hello, wire::HelloReply, wire::FoundingProposal, wire::FoundingAck,
                           wire::KeepSession, wire::SessionKept, wire::KeepClients,
                           wire::ClientsKept>(body);
}

}  // namespace

bool FrameSender::send_to(MemberId to, wire::Body body) {
    return send(to, endpoint_of(to), std::move(body));
}

bool FrameSender::send(MemberId to, const std::string& endpoint, wire::Body body,
                       std::optional<IncarnationId> of) {
    if (endpoint.empty()) return false;
    const bool ahead = is_sign_of_life(body);
    io::OutgoingFrame frame = encode(to, std::move(body), of);
    return ahead ? send_ahead(endpoint, std::move(frame)) : send_bytes(endpoint, std::move(frame));
}

bool FrameSender::reads_flat(MemberId id) const {
    return peers_.level_of(id) >= wire::level_of_flat_frames;
}

io::OutgoingFrame FrameSender::encode(MemberId to, wire::Body&& body,
                                      std::optional<IncarnationId> of) {
    const auto* raft = std::get_if<wire::RaftFrame>(&body);
    if (raft != nullptr && !of && wire::can_be_flat(*raft) && reads_flat(to))
        return flat_.encode(header_to(to), *raft);
    return wire::encode_for_sending(frame_to(to, std::move(body), of));
}

std::optional<io::OutgoingFrame> FrameSender::encode_flat(MemberId to, const raft::Append& append,
                                                          const std::optional<wire::Tick>& tick) {
    if (!wire::can_be_flat(append) || !reads_flat(to)) return std::nullopt;
    return flat_.encode(header_to(to), append, tick);
}

bool FrameSender::respond(const Origin& origin, MemberId to, const std::string& endpoint,
                          wire::Body body) {
    if (origin.read_only) {
        return note(transport_.send_to_reader(
            endpoint, origin.key, wire::encode_for_sending(frame_to(to, std::move(body)))));
    }
    transport_.learn_key(endpoint, origin.key);
    return send(to, endpoint, std::move(body));
}

bool FrameSender::send_bytes(const std::string& endpoint, io::OutgoingFrame frame) {
    return note(transport_.send(endpoint, std::move(frame)));
}

bool FrameSender::send_ahead(const std::string& endpoint, io::OutgoingFrame frame) {
    return note(transport_.send_ahead(endpoint, std::move(frame)));
}

void FrameSender::note_bulk(MemberId to, std::size_t bytes) {
    bulk_bytes_[to] += bytes;
}

bool FrameSender::has_bulk_for(MemberId to) const {
    const auto queued = bulk_bytes_.find(to);
    return queued != bulk_bytes_.end() && queued->second >= least_bulk_bytes &&
           transport_.may_be_held_up(endpoint_of(to));
}

bool FrameSender::weigh_against_bulk(MemberId to, const raft::Append& append) {
    const auto found = bulk_bytes_.find(to);
    if (found == bulk_bytes_.end()) return false;
    // Lower the estimate of unsent bulk data, assuming that the link sends one byte of bulk data
    // per byte of log entries. Without this, the estimate would grow forever on an overloaded link,
    // because forget_sent_bulk() resets it only when the send queue drains.
    std::uint64_t& queued = found->second;
    queued -= std::min<std::uint64_t>(queued, append.entries.data_bytes());
    return queued >= least_overtaken_bytes && has_bulk_for(to);
}

void FrameSender::forget_sent_bulk() {
    std::erase_if(bulk_bytes_, [this](const auto& each) {
        return !transport_.may_be_held_up(endpoint_of(each.first));
    });
}

bool FrameSender::note(bool taken) {
    ++frames_sent_;
    if (!taken) ++context_.drops[DropCause::link_full];
    return taken;
}

wire::Header FrameSender::header_to(MemberId to) const {
    return {.group = base::RecyclingString(context_.options.group),
            .incarnation = group_.incarnation(),
            .sender = context_.self,
            .receiver = to,
            .run = context_.run,
            .receiver_run = run_of(to),
            .token = context_.start().token,
            .reads_packed = true};
}

wire::Frame FrameSender::frame_to(MemberId to, wire::Body body,
                                  std::optional<IncarnationId> of) const {
    wire::Frame frame{header_to(to), std::move(body)};
    if (of) frame.header.incarnation = *of;
    if (std::holds_alternative<wire::AppMessages>(frame.body))
        frame.header.receiver_run = addressed_run_of(to);
    return frame;
}

std::uint64_t FrameSender::run_of(MemberId id) const {
    return context_.run > 0 && id ? peers_.run_of(id) : 0;
}

std::uint64_t FrameSender::addressed_run_of(MemberId id) const {
    return context_.options.spec.durable && id ? peers_.run_of(id) : 0;
}

const std::string& FrameSender::endpoint_of(MemberId id) const {
    static const std::string unknown;
    const Peer* peer = peers_.find(id);
    if (peer != nullptr && !peer->address.endpoint.empty()) return peer->address.endpoint;
    // The peer table lacks this member itself, and may have evicted others when it was full.
    const MemberRecord* member = group_.find(id);
    return member != nullptr ? member->endpoint : unknown;
}

std::string FrameSender::name_of(MemberId id) const {
    if (id == context_.self) return context_.options.name;
    if (const MemberRecord* member = group_.find(id)) return member->name;
    const Peer* peer = peers_.find(id);
    return peer ? peer->intro.name : std::string{};
}

Origin FrameSender::origin_of(const io::FrameArrived& frame) const {
    return {frame.key, transport_.key_file(frame.key), transport_.source_of(frame.connection),
            frame.read_only};
}

Origin FrameSender::origin_of(MemberId id) const {
    if (id == context_.self)
        return {transport_.key(), transport_.key_file(transport_.key()), "this host"};
    const Peer* peer = peers_.find(id);
    return peer ? origin_of(io::FrameArrived{{}, peer->connection, peer->key}) : Origin{};
}

wire::Introduction FrameSender::introduction() const {
    return {context_.options.name,
            own_endpoint(),
            context_.options.member.role,
            std::min(context_.options.level, consensus::newest_roster_level),
            application,
            context_.options.member.application.empty()};
}

void FrameSender::close_unless_reused(const std::string& endpoint) {
    const auto& roster = group_.roster();
    const bool reused = std::any_of(roster.begin(), roster.end(), [&](const MemberRecord& other) {
        return endpoint_of(other.id) == endpoint;
    });
    if (!reused) transport_.close(endpoint);
}

}  // namespace quorate::group
