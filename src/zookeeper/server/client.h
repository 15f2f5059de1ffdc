// The state that the server keeps for each client connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/server/changes.h"
#include "zookeeper/server/client_rights.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/store.h"
#include "zookeeper/server/traffic_stats.h"
#include "zookeeper/server/waiting_reads.h"

namespace quorate::zookeeper {

/// A request whose response must wait for earlier requests or for the store.
struct Request {
    std::int32_t xid = 0;
    Operation operation = Operation::ping;
    std::string body;  ///< The encoded arguments of a read or sync request.
    Changes changes;
    bool is_asked = true;  ///< False while the request still has to be submitted to the store.
    /// True once the store has returned the outcome, or if the request needs no outcome from the
    /// store.
    bool is_known = false;
    Changed changed;
    std::size_t bytes = 0;
    base::Nanos since{};
};

/// The capacity, in bytes, that an emptied input or output buffer may keep. Larger buffers are
/// freed, because a connection can last for days and would otherwise hold on to the memory.
inline constexpr std::size_t most_kept = 64 << 10;

struct Client {
    enum class State : std::uint8_t {
        awaits_connect,  ///< Waiting for a four-letter command or a connect request.
        opens,           ///< Waiting for the store to open the session.
        is_served,
        parts,    ///< Closing: input is ignored, and pending output is still sent.
        is_gone,  ///< Closed: no more output is sent.
    };

    Client(ConnectionId number, std::string_view from, std::uint16_t from_port)
        : id(number), address(from), port(from_port), rights(from) {}

    std::size_t waiting() const { return out.size() - sent; }
    std::string_view unread() const { return std::string_view(in).substr(taken); }

    ConnectionId id;
    std::string address;  ///< The client's numeric IP address.
    std::uint16_t port;
    State state = State::awaits_connect;
    ClientRights rights;
    Session wanted;  ///< The session that the connect request asked for.
    /// The last zxid that the client had seen when it connected. The server must not show the
    /// client an older tree.
    std::uint64_t seen = 0;
    Session session;
    /// True if the connect request included the optional readOnly field, whatever its value. The
    /// response must then include that field too.
    bool knows_read_only = false;
    bool accepts_read_only = false;  ///< True if the client accepts a read-only server.
    /// True if the client is served in read-only mode, without a session in the group.
    bool only_reads = false;

    /// True once the client has sent closeSession. Later requests are not parsed.
    bool closes = false;

    std::string in;  ///< Received bytes. Those from offset `taken` on are not yet parsed.
    std::size_t taken = 0;
    std::string out;  ///< Output bytes. Those from offset `sent` on are not yet sent.
    std::size_t sent = 0;
    std::deque<Request> under_way;
    /// The number of requests that have left `under_way`. Requests are numbered from 0, so this is
    /// also the sequence number of `under_way.front()`.
    std::uint64_t answered = 0;
    std::size_t bytes_under_way = 0;
    WaitingReads waiting_reads;  ///< The reads in `under_way` that later writes may conflict with.
    /// The sequence number of the first request that Server::ask_store() has not yet handled. If it
    /// has handled all of `under_way`, this is the number that the next request will get.
    std::uint64_t unasked_from = 0;

    /// True while the client is listed in `Server::touched_`, the connections that
    /// Server::take_touched() will return. Prevents duplicate entries.
    bool is_touched = false;
    /// True while output is withheld until the group confirms that the session is alive.
    bool is_held = false;
    base::Nanos held_since{};
    /// True while the session is listed in `Server::heard_`, the sessions whose activity has yet to
    /// be reported to the store. Prevents duplicate entries.
    bool is_heard = false;
    /// True while the client is listed in `Server::with_news_`, the connections whose requests may
    /// be able to proceed. Prevents duplicate entries.
    bool has_news = false;

    TrafficStats stats;
    Operation last_operation = Operation::ping;
    std::int32_t last_xid = 0;
    std::uint64_t last_zxid = 0;
    base::Nanos last_took{};
};

}  // namespace quorate::zookeeper
