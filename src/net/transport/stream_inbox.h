// Receives frames: listens on one port and reads the connections that peers make to it. With CURVE,
// every connection is authenticated, and one whose key is unauthorized or revoked is closed.
//
// Not thread-safe. No call blocks except open(), which may resolve the host name to bind.
#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "net/addresses/address.h"
#include "net/security/account_gate.h"
#include "net/security/curve_mechanism.h"
#include "net/transport/incoming_stream.h"
#include "net/transport/poller.h"
#include "net/transport/reverse_connection.h"
#include "net/transport/shared_port.h"
#include "quorate/result.h"

namespace quorate::net {

/// The usual read budget of one loop iteration. It keeps the handling of frames from delaying
/// timers.
inline constexpr std::size_t stream_bytes_per_turn = 64 * 1024;

class StreamInbox {
public:
    /// `poller` must outlive the inbox.
    explicit StreamInbox(Poller& poller) : poller_(poller) {}
    /// Starts listening. `curve` is null for plaintext, and otherwise must outlive the inbox. If
    /// other groups use the same port, `share` provides the listening socket, and `dscp` is
    /// ignored. Fails as listen_on() does.
    Result<> open(const std::string& listen, std::size_t frame_bytes, const Curve* curve,
                  std::unique_ptr<PortShare> share = {}, std::uint8_t dscp = 0);
    /// Opens `gate`, and applies it to plaintext connections. It must outlive the inbox.
    /// Returns the result of AccountGate::open().
    bool use_gate(AccountGate& gate) {
        gate_ = &gate;
        return gate.open(listener());
    }
    /// Makes each handshake announce that this listener supports channels (ordered flows of frames
    /// over both UDP and TCP). Peers then send control frames to set up their channels, and the
    /// caller must handle those frames (net/datagram/control_frames.h).
    void announce_channels() { has_channels_ = true; }
    /// Returns a UDP socket on the listening port, as DatagramPort::take_slot() does.
    Result<DatagramPort::Slot> take_datagram_slot() {
        return share_ ? share_->take_datagram_slot() : DatagramPort().take_slot(listener());
    }
    /// Returns the time by which collect() is due even if no descriptor becomes readable.
    base::Nanos deadline() const { return due_.empty() ? accept_at_ : base::long_ago; }
    /// Appends up to `max` frames to `out` (fewer if they are long), along with connection events.
    /// Reads the connections that the poller's last wait found ready, after those that the previous
    /// call had no budget for.
    void collect(std::size_t max, std::vector<io::TransportEvent>& out,
                 std::size_t max_bytes = stream_bytes_per_turn);

    // ---- reverse connections (reverse_connection.h) ----
    /// Starts receiving on a socket that this side has dialled and offered as a reverse connection.
    void listen_to(Fd socket, base::Nanos now) { add(std::move(socket), now, true); }
    /// Returns and clears the reverse connections that peers have offered.
    std::vector<ReverseConnection> take_offers() { return std::exchange(offers_, {}); }

    /// Returns whether another host has a connection to the local address `own` and has completed
    /// the handshake on it.
    bool is_reached_at(const SocketAddress& own) const;
    /// Implements io::Transport::source_of(), also for connections that the last collect() closed.
    std::string source_of(io::ConnectionId connection) const;
    const std::string& bound_endpoint() const { return bound_endpoint_; }
    const io::UnseenDrops& dropped() const { return dropped_; }

private:
    struct Connection {
        IncomingStream stream;
        std::unique_ptr<Poller::Watch> watch = {};  ///< on the stream's socket, with its id
        const CurveListener* proof = nullptr;  ///< the stream's CURVE mechanism; null for plaintext
        /// The dialler's address. It is saved because getpeername() fails after a reset.
        std::optional<SocketAddress> from = {};
        std::optional<DeploymentProof> expected = {};
        bool waits = false;   ///< paused until there is memory for the rest of its frame
        bool own = false;     ///< on a shared port: the connection is known to belong to this group
        bool is_due = false;  ///< listed in due_
    };
    int listener() const { return share_ ? share_->listener() : listener_.get(); }
    void add(Fd socket, base::Nanos now, bool way_back);
    bool read(Connection& connection, std::span<char> scratch, IncomingStream::ReadBudget& budget,
              std::vector<io::TransportEvent>& out);
    bool read_little(Connection& connection, IncomingStream::ReadBudget& budget,
                     std::vector<io::TransportEvent>& out);
    bool pass_on(Connection& connection, bool goes_on, std::size_t first,
                 std::vector<io::TransportEvent>& out);
    void take_passed(std::vector<io::TransportEvent>& out);
    bool authorize(Connection& connection, std::size_t first, std::vector<io::TransportEvent>& out);
    bool take_offer(Connection& connection, std::size_t first,
                    std::vector<io::TransportEvent>& out);
    void prove(Connection& connection, std::size_t first, std::vector<io::TransportEvent>& out);
    void report_handshake_failure(const Connection& connection,
                                  std::vector<io::TransportEvent>& out) const;
    Connection* find(io::ConnectionId id);
    Connection& adopt(Connection connection);
    void schedule(Connection& connection);
    void read_due(std::size_t max, std::size_t max_bytes, std::vector<io::TransportEvent>& out);
    bool holds_too_much() const;
    void share_memory(base::Nanos now);
    void close_revoked(std::vector<io::TransportEvent>& out);
    void close(const std::vector<io::ConnectionId>& over, std::vector<io::TransportEvent>& out);
    void make_room(std::vector<io::TransportEvent>& out);
    void close_to_free_memory(base::Nanos now, std::vector<io::TransportEvent>& out);
    void accept_all(base::Nanos now, std::vector<io::TransportEvent>& out);
    void close_stalled(base::Nanos now, std::vector<io::TransportEvent>& out);

    Poller& poller_;
    Fd listener_;  ///< used only if the port is not shared
    std::unique_ptr<PortShare> share_;
    std::optional<Poller::Watch> listener_watch_;
    std::optional<Poller::Watch> wakeup_watch_;
    std::string bound_endpoint_;
    std::size_t frame_bytes_ = 0;
    std::vector<Connection> connections_;  ///< sorted by id
    /// The connections to read next, in order. It includes each one whose stream has_more().
    std::vector<io::ConnectionId> due_;
    std::vector<io::ConnectionId> reading_;  ///< scratch space for read_due()
    /// The diallers' addresses of the connections that the last collect() closed.
    std::vector<std::pair<io::ConnectionId, SocketAddress>> closed_;
    std::vector<ReverseConnection> offers_;
    std::size_t held_ = 0;  ///< bytes allocated for incomplete frames, over all connections
    /// The last time that the memory limit let incomplete frames grow: either a connection that
    /// needed a larger buffer was unpaused, or none needed one. Used to detect a standstill.
    base::Nanos shared_at_{};
    const Curve* curve_ = nullptr;
    AccountGate* gate_ = nullptr;
    std::shared_ptr<const AuthorizedKeys> keys_;
    std::uint64_t generation_ = 0;  ///< the key ring's generation when keys_ was last refreshed
    bool was_scarce_ = false;       ///< holds_too_much() at the last share_memory()
    bool has_channels_ = false;
    base::Nanos accept_at_ = base::never;  ///< when accepting resumes, if it is paused
    base::Nanos stall_check_at_ = base::long_ago;
    io::ConnectionId last_id_ = 0;
    io::UnseenDrops dropped_;
    std::vector<char> scratch_;
};

}  // namespace quorate::net
