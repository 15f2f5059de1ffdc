// A client's connection, as the server holds it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/server/changes.h"
#include "zookeeper/server/client_rights.h"
#include "zookeeper/server/figures.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/store.h"
#include "zookeeper/server/waiting_reads.h"

namespace quorate::zookeeper {

/// A request whose answer has to wait for others, or for the store.
struct Request {
    std::int32_t xid = 0;
    Operation operation = Operation::ping;
    std::string body;  ///< of one that reads
    Changes changes;
    bool is_asked = true;   ///< of the store, if it has to be
    bool is_known = false;  ///< what became of it, or that there is nothing to wait for
    Changed changed;
    std::size_t bytes = 0;
    base::Nanos since{};
    // Of one that looks for the session's nodes.
    std::string looked_until;  ///< path
    std::vector<std::string> found;
};

/// Of the bytes that have come or go. Clients stay for days.
inline constexpr std::size_t most_kept = 64 << 10;

struct Client {
    enum class State : std::uint8_t {
        greets,  ///< a word, or a session is to come
        opens,   ///< the store is asked for its session
        is_served,
        parts,    ///< nothing more is heard from it; what waits is sent
        is_gone,  ///< nothing is sent any more
    };

    Client(ConnectionId number, std::string_view from, std::uint16_t from_port, base::Nanos now)
        : id(number), address(from), port(from_port), since(now), rights(from) {}

    std::size_t waiting() const { return out.size() - sent; }
    std::string_view unread() const { return std::string_view(in).substr(taken); }

    ConnectionId id;
    std::string address;  ///< in digits
    std::uint16_t port;
    base::Nanos since;
    State state = State::greets;
    ClientRights rights;
    Session wanted;  ///< by its greeting
    std::uint64_t seen =
        0;  ///< the newest change that it knew of then: it isn't shown an older tree
    Session session;
    bool knows_read_only = false;    ///< of servers that can only be read, and is told of it
    bool accepts_read_only = false;  ///< while there is no other
    bool only_reads = false;         ///< is served so: without a session in the group

    bool closes = false;  ///< its session, and asks for nothing more

    std::string in;  ///< what came, from `taken` on not looked at yet
    std::size_t taken = 0;
    std::string out;  ///< what goes, from `sent` on
    std::size_t sent = 0;
    std::deque<Request> under_way;
    std::uint64_t answered = 0;  ///< requests that have left `under_way`: the first one's number
    std::size_t bytes_under_way = 0;
    WaitingReads waiting_reads;  ///< those of `under_way`
    /// Requests that the store is not asked for yet begin with that number; there may be none.
    std::uint64_t unasked_from = 0;

    bool is_touched = false;  ///< stands among those whose output is to be looked at
    bool is_held = false;     ///< its output waits for a sign that its session goes on
    base::Nanos held_since{};
    bool is_heard = false;  ///< stands among those who gave a sign of life
    bool has_news = false;  ///< stands among those whose requests can go on

    Figures figures;
    Operation last_operation = Operation::ping;
    std::int32_t last_xid = 0;
    std::uint64_t last_zxid = 0;
    base::Nanos last_answer{};
    base::Nanos last_took{};
};

}  // namespace quorate::zookeeper
