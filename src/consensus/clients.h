// The replicated sessions of external clients. A client is not a member of the group; it connects
// to a member that serves it. Each client's requests are applied at most once and in the client's
// order, even across leader changes.
//
//   clients.open(session, {…, .link = index});
//   if (clients.take_turn({session, index, 1})) …           // true only the first time
//
// A deterministic value type. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "quorate/id.h"

namespace quorate::consensus {

/// The secret that a client presents to resume its session on a new connection.
using Password = std::array<char, 16>;

/// Identifies a request by its position in a client's sequence of requests.
struct Turn {
    std::uint64_t session = 0;
    std::uint64_t link = 0;  ///< The value of Client::link when the client sent the request.
    /// The request's sequence number, starting at 1 for each `link`. 0 marks a command that does
    /// not come from the client, such as the leader's expiry of the session.
    std::uint64_t number = 0;
    bool operator==(const Turn&) const = default;
};

struct Client {
    Password password = {};
    std::uint32_t timeout_ms = 0;
    MemberId server;  ///< The member that serves the client, or last served it.
    /// The request number of the OpenClient command by which `server` opened or last resumed the
    /// session. Used to detect a duplicate of that command.
    std::uint64_t request = 0;
    /// The log index of the OpenClient entry that opened or last resumed the session. It identifies
    /// the client's current connection.
    std::uint64_t link = 0;
    /// The sequence number of the last request applied on this connection.
    std::uint64_t done = 0;
    bool operator==(const Client&) const = default;
};

class Clients {
public:
    static constexpr std::size_t most = 65'536;
    /// This bit is set in the session id of every client, and never in that of a member.
    static constexpr std::uint64_t session_bit = std::uint64_t{1} << 54;

    const Client* find(std::uint64_t session) const;
    bool is_full() const { return clients_.size() >= most; }
    std::size_t size() const { return clients_.size(); }
    /// Returns all clients, keyed by session id.
    const std::map<std::uint64_t, Client>& all() const { return clients_; }

    /// Adds a new session, or updates an existing session that resumes on a new connection.
    void open(std::uint64_t session, const Client& client) { clients_[session] = client; }
    /// Advances the client's sequence number and returns true if `turn` is its next request.
    /// Returns false for a duplicate, an out-of-order request, an old connection or an unknown
    /// session.
    bool take_turn(const Turn& turn);
    bool close(std::uint64_t session) { return clients_.erase(session) > 0; }

    // ---- serialization: one fixed-size record per client, sorted by session id ----
    static constexpr std::size_t record_bytes = 5 * 8 + 8 + 16 + 4;
    std::string write() const;
    /// Decodes one record of write()'s output and adds its client. Returns false if the record is
    /// invalid or out of order, or if the table is full.
    bool read(std::string_view record);

private:
    std::map<std::uint64_t, Client> clients_;
};

}  // namespace quorate::consensus
