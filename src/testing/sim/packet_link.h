// Runs the production channel::Channel over simulated TCP connections and datagrams. Dialling,
// redialling and the exchange of offers (the frames that set up a channel) follow the same rules as
// the real transport in src/net (docs/internals/datagrams.md).
#pragma once

#include "channel/channel.h"
#include "channel/deferred_frames.h"
#include "channel/redial.h"
#include "testing/sim/tcp_connection.h"

namespace quorate::sim {

class PacketTransport;

/// A simulated process's link to one peer. It detects that the peer has restarted by a change in
/// the peer's simulated process id (Life). The real transport uses a channel id and a
/// net::DatagramKey for that purpose.
class PacketLink final : channel::Carrier {
public:
    PacketLink(PacketTransport& owner, std::string endpoint);

    bool send(const Payload& frame, Network::Order order);
    bool is_held_up() const { return is_backlogged() || channel_.is_held_up(now()); }
    bool may_be_held_up() const { return is_backlogged() || channel_.may_be_held_up(now()); }
    void monitor();
    void report_no_progress() { channel_.report_no_progress(now()); }
    /// Closes the link, but lets TCP finish sending the queued frames. The next send() or monitor()
    /// reopens the link.
    void close();
    /// Simulates the kernel's cleanup of the sockets when this process ends. If `silently`, the
    /// peer is not notified.
    void vanish(bool silently);
    /// Simulates a TCP reset from the peer's host, if this link is connected to process `receiver`.
    void reset_by(Life receiver);
    bool is_open() const { return is_open_; }
    /// Dials if necessary, and transmits pending data. Returns the time at which to call it again.
    Nanos serve();
    std::span<const io::MeasuredPath> paths() const;

private:
    /// The receiver's state for one connection.
    struct Incoming {
        Life sender;
        io::ConnectionId id;
        channel::Position position = 0;
    };
    using Handler = std::function<void(PacketLink& receiver, Incoming&)>;

    void stream(base::OutgoingFrame frame) override;
    void stream_marker(channel::Position position) override;
    void send_packet(std::size_t path, std::string_view packet) override;
    void deliver(Payload frame) override;
    void restored(Nanos silence) override;

    Nanos now() const { return network_.scheduler().now(); }
    bool is_backlogged() const { return is_open_ && connection_->backlog() > 0; }
    void dial_second_connection();
    bool send_over_second_connection(const Payload& frame);
    std::function<void()> waker() const;
    void dial();
    void check_connection();
    void choose_network();
    void open();
    void hang_up();
    void try_next_network(bool refused);
    void send_offer();
    void receive_offer(const Incoming& from, Life addressee);
    /// Returns a callback for the arrival of data at the peer. The callback runs `handler` on the
    /// peer's own PacketLink to this process.
    TcpConnection::Arrival at_peer(Handler handler) const;

    PacketTransport& owner_;
    Network& network_;
    std::vector<std::string> endpoints_;  ///< the peer's endpoint on each network
    channel::Channel channel_{*this};
    Life peer_ = 0;
    bool peer_has_our_offer_ = false;
    io::ConnectionId newest_incoming_ = 0;
    /// The connection that deliver() reports as the source of a frame. Datagrams have no
    /// connection, so they are attributed to `newest_incoming_`.
    io::ConnectionId delivering_ = 0;

    std::shared_ptr<TcpConnection> connection_;
    /// A second TCP connection for urgent frames, such as heartbeats. A frame uses it if
    /// `connection_` has a backlog and the frame cannot be sent as a datagram.
    std::shared_ptr<TcpConnection> second_;
    Nanos second_dialled_at_{};
    bool is_second_used_ = false;
    bool carries_heartbeats_ = false;
    std::vector<Payload> unsent_ahead_;  ///< frames that wait for `second_` to open
    channel::DeferredFrames deferred_;
    std::shared_ptr<Incoming> far_end_;
    std::vector<base::OutgoingFrame> unsent_;
    bool is_open_ = false;
    bool wants_dial_ = false;
    bool is_restored_ = false;
    channel::DialHistory history_;
    std::size_t lan_ = 0;
    std::size_t failed_dials_ = 0;
    std::size_t refusals_ = 0;
    /// During a dial, the time at which it began. Between dials, the earliest time for the next.
    Nanos dial_at_{};
    Nanos open_since_{};
    Nanos check_at_{};
    std::optional<Nanos> opened_in_;
    Nanos pause_;
    mutable std::array<io::MeasuredPath, channel::max_paths> measured_;
};

}  // namespace quorate::sim
