// Incoming frames: one port, and the connections that others make to it. With keys it is known of
// each whose it is, and who is not let in, or no more, is heard no further.
//
// One thread; no call blocks but open(), which may resolve the name of the address to bind.
#pragma once

#include <poll.h>

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "net/security/curve_mechanism.h"
#include "net/transport/incoming_stream.h"
#include "net/transport/shared_port.h"
#include "net/transport/way_back.h"
#include "quorate/result.h"

namespace quorate::net {

class StreamInbox {
public:
    /// `curve`: null for everything in clear; else it must outlive the inbox. `share`: null
    /// for a port of its own. Errors: as listen_on().
    Result<> open(const std::string& listen, std::size_t frame_bytes, const Curve* curve,
                  std::unique_ptr<PortShare> share = {});
    /// Adds what to wait for.
    void add_to(std::vector<pollfd>& fds, base::Nanos now);
    /// There is more to take without any descriptor becoming readable.
    bool has_more() const { return has_more_; }
    /// Takes up to `max` frames, fewer where they are long, and what became of connections.
    /// `polled`: what add_to() was given last, once polled.
    void collect(std::span<const pollfd> polled, std::size_t max,
                 std::vector<io::TransportEvent>& out);

    // ---- ways back (way_back.h) ----
    /// Hears a connection that this side has dialled and offered. Not between add_to() and
    /// collect().
    void listen_to(Fd socket, base::Nanos now) { add(std::move(socket), now, true); }
    /// Returns the id of the connection that was added last; 0 before the first.
    io::ConnectionId newest() const { return last_id_; }
    /// What others have offered.
    std::vector<WayBack> take_offers() { return std::exchange(offers_, {}); }

    /// Whether another host is connected to that address of this one.
    bool is_reached_at(const SocketAddress& own) const;
    const std::string& bound_endpoint() const { return bound_endpoint_; }
    const io::UnseenDrops& dropped() const { return dropped_; }

private:
    struct Connection {
        IncomingStream stream;
        const CurveListener* proof = nullptr;  ///< of the stream; null: in clear
        std::optional<DeploymentProof> expected = {};
        bool waits = false;  ///< is not read until there is memory for the rest of its frame
        bool own = false;    ///< at a shared port: it is known to be this group's
    };
    /// Of what add_to() adds; behind them come the connections.
    enum Place : std::size_t { listener_place, bell_place, first_connection };
    int listener() const { return share_ ? share_->listener() : listener_.get(); }
    void add(Fd socket, base::Nanos now, bool way_back);
    bool read(Connection& connection, std::span<char> scratch, IncomingStream::Allowance& allowance,
              std::vector<io::TransportEvent>& out);
    bool read_little(Connection& connection, IncomingStream::Allowance& allowance,
                     std::vector<io::TransportEvent>& out);
    bool pass_on(Connection& connection, bool goes_on, std::size_t first,
                 std::vector<io::TransportEvent>& out);
    void take_passed(std::vector<io::TransportEvent>& out);
    bool let_in(Connection& connection, std::size_t first, std::vector<io::TransportEvent>& out);
    bool take_offer(Connection& connection, std::size_t first,
                    std::vector<io::TransportEvent>& out);
    void prove(Connection& connection, std::size_t first, std::vector<io::TransportEvent>& out);
    void tell_why(const Connection& connection, std::vector<io::TransportEvent>& out) const;
    std::size_t place_of_next() const;
    bool holds_too_much() const;
    void share_memory(base::Nanos now);
    void close_revoked(std::vector<io::TransportEvent>& out);
    void close(const std::vector<io::ConnectionId>& over, std::vector<io::TransportEvent>& out);
    void make_room(std::vector<io::TransportEvent>& out);
    void hang_up_on_some(base::Nanos now, std::vector<io::TransportEvent>& out);
    void accept_all(base::Nanos now, std::vector<io::TransportEvent>& out);
    void hang_up_on_the_silent(base::Nanos now, std::vector<io::TransportEvent>& out);

    Fd listener_;  ///< where there is no share
    std::unique_ptr<PortShare> share_;
    std::string bound_endpoint_;
    std::size_t frame_bytes_ = 0;
    std::vector<Connection> connections_;
    std::vector<WayBack> offers_;
    std::size_t held_ = 0;     ///< by all of them, for frames that aren't whole yet
    base::Nanos shared_at_{};  ///< when not all that need more of it waited
    const Curve* curve_ = nullptr;
    std::shared_ptr<const AuthorizedKeys> keys_;
    std::uint64_t generation_ = 0;  ///< of the keys
    std::size_t first_place_ = 0;   ///< in what was polled
    io::ConnectionId next_ = 0;     ///< the one that comes first; 0: whichever does
    bool has_more_ = false;
    base::Nanos accept_at_ = base::long_ago;
    base::Nanos look_at_ = base::long_ago;
    io::ConnectionId last_id_ = 0;
    io::UnseenDrops dropped_;
    std::vector<char> scratch_;
};

}  // namespace quorate::net
