// Connects the channel::Channel for one peer to its TCP link, its keys and the UDP socket.
//
// Invariant: datagrams flow only if the peer has authenticated with the same public key on both TCP
// connections: the outgoing link, and the incoming one that carried the last accepted ChannelOffer.
// This prevents impersonation. An impostor can name another member's endpoint in an offer. But the
// outgoing link dials that endpoint and reaches the real member, so the two keys differ.
#pragma once

#include <array>
#include <utility>
#include <vector>

#include "channel/channel.h"
#include "io/transport.h"
#include "net/datagram/control_frames.h"
#include "net/datagram/datagram_socket.h"
#include "net/transport/outgoing_stream.h"

namespace quorate::net {

/// The state that all channels of a member share.
struct ChannelHost {
    DatagramSocket socket;
    std::string group;
    std::string endpoint;
    std::vector<std::string> further_endpoints;
    bool has_keys = false;
    AddressBook book = {};
    base::Nanos now{};  ///< the current time, cached
    /// The list to which channels append their events. Null except during PeerChannels::collect().
    std::vector<io::TransportEvent>* events = nullptr;

    /// Returns a ChannelOffer with only the addresses filled in. The offer always lists this
    /// member's endpoints. If `with_book` is set, the offer also lists the endpoints of up to
    /// max_offered_peers other members, copied from the address book `book`.
    ChannelOffer address_offer(bool with_book) const;
};

class PeerChannel final : private channel::Carrier {
public:
    /// `endpoint` is the peer's endpoint. `id` is a random number that identifies this member's end
    /// of the channel in incoming datagrams. `host` must outlive the object.
    PeerChannel(ChannelHost& host, std::string endpoint, std::uint64_t id)
        : host_(host), endpoint_(std::move(endpoint)), id_(id) {}
    PeerChannel(const PeerChannel&) = delete;
    PeerChannel& operator=(const PeerChannel&) = delete;

    channel::Channel& channel() { return channel_; }
    std::uint64_t id() const { return id_; }
    /// Returns the peer's channel id, or 0 before its first offer.
    std::uint64_t peer_id() const { return peer_id_; }
    const base::PublicKey& peer_key() const { return peer_key_; }

    // ---- the outgoing link ----
    /// Makes `stream` the channel's TCP link, and passes the stream's queued frames to the channel.
    /// Call it right after the handshake. `key` is the peer's public key from that handshake. Until
    /// detach(), all frames for `stream` must go through channel().
    void attach(OutgoingStream& stream, const base::PublicKey& key);
    void detach();
    bool is_attached() const { return stream_ != nullptr; }
    void set_address(std::size_t path, const SocketAddress& to) { addresses_.at(path) = to; }
    /// Sets the source address of the datagrams on `path`. If it is empty, the kernel chooses one.
    void set_source(std::size_t path, const SocketAddress& source) { sources_.at(path) = source; }
    /// Queues an offer with a fresh key, if the link is open.
    void renew_offer();
    void monitor();
    /// Returns whether, since the last call, the channel has recovered from an outage that was long
    /// enough for TCP to back off its retransmissions. A redial may then be faster than waiting.
    bool take_restored() { return std::exchange(is_restored_, false); }
    /// Returns whether a TCP frame has recently arrived while datagrams were down. Only that shows
    /// that UDP is blocked: a stalled peer sends neither, although its connection stays open.
    bool hears_stream() const;

    // ---- input ----
    /// Returns whether the offer in `frame` may be accepted. Both conditions must hold:
    /// - The offer's connection is no older than the connection of the last accepted offer.
    /// - If the outgoing link is open, the offer's sender has the same public key as the peer on
    ///   that link.
    bool may_accept(const io::FrameArrived& frame);
    void accept(const ChannelOffer& offer, const io::FrameArrived& frame);
    /// Handles the close of an incoming connection. Does nothing unless that connection carried the
    /// last accepted offer.
    ///
    /// If may_accept() has rejected an offer, prompts the peer for a new one by calling
    /// renew_offer(). The rejected offer may have come from an older connection that the peer still
    /// uses. Offers on that connection are acceptable now that the newer one has closed.
    void connection_closed(io::ConnectionId connection);
    void heard_stream() { heard_stream_at_ = channel_.is_up() ? base::long_ago : host_.now; }
    /// Processes a datagram. Returns false if it is forged or invalid. If `key_id` is unknown or
    /// the channel is not set up, ignores the datagram and returns true.
    bool receive(std::uint64_t key_id, std::span<char> datagram);
    /// Discards the peer's offer and all keys.
    void revoke();

private:
    void stream(base::OutgoingFrame frame) override;
    void stream_marker(channel::Position position) override;
    void send_packet(std::size_t path, std::string_view packet) override;
    void deliver(Payload frame) override;
    void restored(base::Nanos silence) override;
    void send_offer(bool with_book);
    bool is_open() const { return stream_ != nullptr && stream_->is_open(); }

    ChannelHost& host_;
    const std::string endpoint_;
    const std::uint64_t id_;
    channel::Channel channel_{*this};

    OutgoingStream* stream_ = nullptr;
    base::PublicKey link_key_;
    std::array<SocketAddress, channel::max_paths> addresses_ = {};
    std::array<SocketAddress, channel::max_paths> sources_ = {};
    /// The keys accepted for incoming datagrams, oldest first: the key that the peer is using, then
    /// the newer keys that this member has offered to the peer.
    std::vector<DatagramKey> receive_keys_;
    std::uint8_t keys_offered_ = 0;
    base::Nanos streamed_at_ = base::long_ago;
    bool is_restored_ = false;

    std::uint64_t peer_id_ = 0;
    base::PublicKey peer_key_;
    std::optional<DatagramKey> send_key_;
    io::ConnectionId connection_ = 0;  ///< the connection that carried the last accepted offer
    bool has_rejected_offer_ = false;
    base::Nanos heard_stream_at_ = base::long_ago;
};

/// Empties the queue of `stream`, and returns its frames except for the control frames.
std::vector<io::OutgoingFrame> take_data_frames(OutgoingStream& stream);

}  // namespace quorate::net
