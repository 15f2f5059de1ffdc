#include "net/datagram/peer_channel.h"

#include <netinet/tcp.h>
#include <sodium.h>

#include <algorithm>
#include <iterator>

namespace quorate::net {

namespace {

constexpr std::size_t max_receive_keys = 4;
constexpr std::size_t max_offered_peers = 64;
/// renew_offer() sends no offer while the link has more than this many frames queued. Each offer
/// from the peer can trigger an offer in reply. Without this limit, a peer that keeps sending
/// offers but never reads could make the queue grow forever.
constexpr std::size_t max_frames_before_offer = 1 << 15;
/// While UDP to the peer is down, an idle link sends a keepalive over TCP at this interval, to
/// show the peer that TCP still works. The frame is a position marker (control_frames.h).
constexpr base::Nanos stream_keepalive = std::chrono::seconds(1);
constexpr base::Nanos least_outage_for_redial = std::chrono::milliseconds(100);

/// Returns the size limit for a channel's packets, such that their UDP datagrams fit the path MTU.
/// The limit is derived from the maximum segment size of `socket`, a TCP connection to the peer.
std::size_t packet_limit_of(int socket) {
    const int segment = get_socket_option<int>(socket, IPPROTO_TCP, TCP_MAXSEG);
    if (segment == 0) return channel::max_packet_bytes;
    return std::max(static_cast<std::size_t>(segment), datagram_overhead) - datagram_overhead;
}

}  // namespace

ChannelOffer ChannelHost::address_offer(bool with_book) const {
    ChannelOffer offer{.from = endpoint};
    if (with_book)
        std::copy_n(book.begin(), std::min(book.size(), max_offered_peers),
                    std::inserter(offer.book, offer.book.end()));
    offer.book[endpoint] = further_endpoints;
    return offer;
}

std::vector<io::OutgoingFrame> take_data_frames(OutgoingStream& stream) {
    std::vector<io::OutgoingFrame> frames;
    for (io::OutgoingFrame& frame : stream.take_queue()) {
        if (!is_control_frame(frame.beginning.view())) frames.push_back(std::move(frame));
    }
    return frames;
}

void PeerChannel::attach(OutgoingStream& stream, const base::PublicKey& key) {
    std::vector<io::OutgoingFrame> unsent = take_data_frames(stream);
    const bool has_positions = std::exchange(stream_, &stream) != nullptr;
    if (std::exchange(link_key_, key) != key) receive_keys_.clear();
    channel_.set_packet_limit(packet_limit_of(stream.socket()));
    send_offer(true);
    if (has_positions) {
        channel_.connected(unsent, host_.now);
    } else {
        channel_.connected({}, host_.now);
        for (io::OutgoingFrame& frame : unsent) channel_.send(std::move(frame), host_.now);
    }
    if (send_key_) channel_.probe(host_.now);
}

void PeerChannel::detach() {
    channel_.suspend(host_.now);
    host_.socket.flush(host_.now);  // send the last datagrams before the TCP connection closes
    stream_ = nullptr;
}

void PeerChannel::renew_offer() {
    if (!is_open() || stream_->waiting() > max_frames_before_offer) return;
    send_offer(false);
    channel_.mark();
}

void PeerChannel::send_offer(bool with_book) {
    ChannelOffer offer = host_.address_offer(with_book);
    offer.to = endpoint_;
    offer.has_socket = host_.socket.fd() >= 0;
    offer.peer_channel = peer_id_;
    offer.key.id = id_ << 16 | std::uint64_t{++keys_offered_} << 8 | host_.socket.index();
    if (host_.has_keys) {
        crypto_aead_chacha20poly1305_ietf_keygen(offer.key.secret.emplace().data());
        offer.key.salt.emplace();
    }
    std::erase_if(receive_keys_, [&](const DatagramKey& key) { return key.id == offer.key.id; });
    if (receive_keys_.size() == max_receive_keys) receive_keys_.erase(receive_keys_.begin() + 1);
    receive_keys_.push_back(offer.key);
    stream(encode_offer(host_.group, offer));
}

void PeerChannel::monitor() {
    channel_.monitor(host_.now);
    if (channel_.is_up()) heard_stream_at_ = base::long_ago;
    if (!channel_.is_up() && is_open() && stream_->waiting() == 0 &&
        host_.now >= streamed_at_ + stream_keepalive) {
        channel_.mark();
    }
}

bool PeerChannel::hears_stream() const {
    return host_.now < heard_stream_at_ + 3 * stream_keepalive;
}

bool PeerChannel::may_accept(const io::FrameArrived& frame) {
    const bool is_valid = frame.connection >= connection_ && (!is_open() || frame.key == link_key_);
    has_rejected_offer_ |= !is_valid;
    return is_valid;
}

void PeerChannel::accept(const ChannelOffer& offer, const io::FrameArrived& frame) {
    const bool is_new = channel_of(offer.key.id) != peer_id_ || frame.key != peer_key_;
    connection_ = frame.connection;
    if (is_new) {
        // Revoke the old keys first. channel_.start() below forgets which packets have arrived, so
        // a replayed datagram under an old key would otherwise be accepted again.
        revoke();
        peer_id_ = channel_of(offer.key.id);
        peer_key_ = frame.key;
        const auto further = offer.book.find(endpoint_);
        channel_.start(further == offer.book.end() ? 1 : 1 + further->second.size(), host_.now);
    }
    if (offer.peer_channel == id_ && offer.has_socket) {
        send_key_ = offer.key;
        channel_.probe(host_.now);
    }
    if (is_new || offer.peer_channel != id_) renew_offer();
}

void PeerChannel::connection_closed(io::ConnectionId connection) {
    if (connection != connection_) return;
    connection_ = 0;
    if (std::exchange(has_rejected_offer_, false)) renew_offer();
}

void PeerChannel::revoke() {
    receive_keys_.clear();
    send_key_.reset();
    peer_id_ = 0;
    channel_.start(0, host_.now);
}

bool PeerChannel::receive(std::uint64_t key_id, std::span<char> datagram) {
    const auto key = std::ranges::find_if(receive_keys_, [&](const DatagramKey& each) {
        return identifying_bits(each.id ^ key_id, host_.has_keys) == 0;
    });
    if (key == receive_keys_.end() || peer_id_ == 0 || link_key_ != peer_key_) return true;
    const auto packet = key->open(datagram);
    if (!packet) return false;
    receive_keys_.erase(receive_keys_.begin(), key);
    return channel_.receive_packet(*packet, host_.now);
}

void PeerChannel::stream(base::OutgoingFrame frame) {
    streamed_at_ = host_.now;
    stream_->push(std::move(frame));
}

void PeerChannel::stream_marker(channel::Position position) {
    stream(encode_marker(host_.group, position));
}

void PeerChannel::send_packet(std::size_t path, std::string_view packet) {
    if (!send_key_ || link_key_ != peer_key_ || addresses_[path].length == 0) return;
    std::array<char, max_datagram_bytes> buffer;
    host_.socket.send(addresses_[path], send_key_->seal(packet, buffer),
                      channel_.paths()[path].state == PathState::up, host_.now, &sources_[path]);
}

void PeerChannel::deliver(Payload frame) {
    host_.events->emplace_back(io::FrameArrived{std::move(frame), connection_, peer_key_});
}

void PeerChannel::restored(base::Nanos silence) {
    is_restored_ |= silence >= least_outage_for_redial;
    host_.events->emplace_back(io::LinkRestored{});
}

}  // namespace quorate::net
