// Implements the server side of the ZooKeeper client protocol on top of a Store. It does no I/O:
// the caller passes in the bytes received on each connection and sends the bytes returned.
//
//   Server server(store, settings);
//   const ConnectionId client = server.connected("10.0.0.7", 40112, now);
//   server.receive(client, bytes, now);
//   server.turn(now);                       // when the store has updates, and at server.due()
//   for (const ConnectionId id : server.take_touched()) {
//       const Server::Output output = server.output(id, now);
//       server.sent(id, write(output.bytes), now);
//   }
//
// All calls must come from the thread that uses the Store. No call blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "zookeeper/server/client.h"
#include "zookeeper/server/ephemeral_index.h"
#include "zookeeper/server/refusals.h"
#include "zookeeper/server/settings.h"
#include "zookeeper/server/store.h"
#include "zookeeper/server/visible_tree.h"
#include "zookeeper/server/watches.h"

namespace quorate::zookeeper {

class Server {
public:
    Server(Store& store, Settings settings);
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    // ---- connections ----
    /// Registers a new connection from the numeric IP address `address`, and returns its id.
    ConnectionId connected(std::string_view address, std::uint16_t port, base::Nanos now);
    /// Counts and logs a connection that was rejected because the host at `address` already has the
    /// maximum of `most` connections.
    void turned_away(std::string_view address, std::size_t most, base::Nanos now);
    /// Records that the client presented a TLS certificate with this subject.
    void show_certificate(ConnectionId id, const CertificateName& subject);
    /// Counts and logs a failed TLS handshake. `why` must not contain text from the client.
    void handshake_failed(ConnectionId id, std::string_view why, base::Nanos now);
    void receive(ConnectionId id, std::string_view bytes, base::Nanos now);
    /// Returns false if the caller should stop reading from the connection, for example because too
    /// many requests or unsent responses are pending.
    bool wants_more(ConnectionId id) const;
    void disconnected(ConnectionId id);

    // ---- processing and output ----
    /// Processes the store's updates: fires watches, responds to completed requests, and handles
    /// timeouts.
    void turn(base::Nanos now);
    /// Returns the time by which turn() must be called again.
    base::Nanos due() const;
    /// Returns the connections whose output() or wants_more() may have changed since the last call.
    std::vector<ConnectionId> take_touched();
    struct Output {
        std::string_view bytes;
        bool ends = false;  ///< True if the connection must be closed after `bytes` are sent.
    };
    /// Returns the bytes that can be sent now. Withholds all bytes if the client has a session in
    /// the group, and the group has not confirmed within the last third of the session timeout that
    /// the session is alive. A response could then make the client rely on a session that is
    /// expiring.
    Output output(ConnectionId id, base::Nanos now);
    void sent(ConnectionId id, std::size_t bytes, base::Nanos now);

    /// Returns the server's own metrics and those added by Settings::add_metrics.
    std::vector<ServerMetric> metrics();

private:
    friend class FourLetterCommands;
    using Clients = std::unordered_map<ConnectionId, std::unique_ptr<Client>>;

    Client* find(ConnectionId id);
    void touch(Client& client);
    /// Marks the connection for closing: immediately by default, or after its pending output is
    /// sent if `how` is `Client::State::parts`.
    void end(Client& client, Client::State how = Client::State::is_gone);

    // sessions.cpp
    void handle_connect(Client& client, std::string_view frame);
    void serve_read_only(Client& client);
    void open(Client& client, bool synced);
    void opened(ConnectionId id, bool is_new, const std::optional<Session>& session);
    bool is_confirmed(const Client& client, base::Nanos now) const;
    void check_held_output(base::Nanos now);
    void close_gone_sessions();
    void forget_session(Client& client);
    void notice_mode();

    // logins.cpp
    bool handle_authentication(Client& client, const Request& request, RecordReader& reader,
                               base::Nanos now);
    void authenticate(Client& client, std::int32_t xid, RecordReader& reader, base::Nanos now);
    void refuse_login(Client& client, std::string_view why, base::Nanos now);

    // server_metrics.cpp
    void show_metrics(base::Nanos now);

    // requests.cpp
    void take_in(Client& client, base::Nanos now);
    void take_frames(Client& client, base::Nanos now);
    bool has_room(const Client& client) const;
    void take_request(Client& client, std::string_view frame, base::Nanos now);
    bool refuse_to_change(Client& client, const Request& request);
    void put_under_way(Client& client, Request request);
    /// Submits to the store those of the client's queued requests that no longer have to wait.
    void ask_store(Client& client);
    void ask_for_changes(Client& client, const Request& request, std::uint64_t number);
    /// Records the store's outcome for the client's request with sequence number `number`.
    void record_outcome(ConnectionId id, std::uint64_t number, Changed changed);

    // answers.cpp
    /// Schedules a call of process_pending() for the client in the next turn().
    void schedule_pending(Client& client);
    /// Responds to the client's completed requests in order, then parses any buffered input.
    void process_pending(Client& client, base::Nanos now);
    bool answer(Client& client, Request& request, base::Nanos now);
    void answer_known(Client& client, const Request& request);
    void answer_read(Client& client, const Request& request, std::string_view body);
    void record_latency(Client& client, const Request& request, base::Nanos now);

    void send_watch_event(ConnectionId connection, Event event, std::string_view path,
                          std::uint64_t at);
    void fire_watches();

    Store& store_;
    Settings settings_;
    VisibleTree seen_;
    Watches watches_;
    /// Sends events for changes that a client missed before it re-registered its watches.
    Watches::Notify notify_missed_;
    Clients clients_;
    std::unordered_map<SessionId, ConnectionId> by_session_;
    ConnectionId last_id_ = 0;
    std::vector<ConnectionId> touched_;    ///< Connections that take_touched() will return.
    std::vector<ConnectionId> with_news_;  ///< Connections whose requests may be able to proceed.
    bool serves_ = false;       ///< True if the store could serve clients when it was last checked.
    bool is_scanning_ = false;  ///< True if a getEphemerals scan must continue in the next turn().
    std::vector<ConnectionId> held_;  ///< Connections whose output awaits a session confirmation.
    /// The time by which check_held_output() must next check the connections in `held_`.
    base::Nanos held_until_ = base::never;
    /// New connections, each with its deadline for establishing a session, in deadline order.
    std::deque<std::pair<base::Nanos, ConnectionId>> connect_deadlines_;
    std::vector<SessionId> heard_;     ///< Sessions with client activity since the last turn().
    std::size_t bytes_under_way_ = 0;  ///< The total size of all clients' pending requests.
    std::vector<registry::Recorded> changes_;
    /// The time of the latest turn(). The store's callbacks, which run inside turn(), use it as the
    /// current time.
    base::Nanos turn_at_{};
    Refusals refusals_;
    TrafficStats stats_;
    Counts counts_;
    EphemeralIndex ephemerals_;
    /// The time of the next Settings::on_metrics call, or `base::never` if that callback is empty.
    base::Nanos metrics_at_;
};

}  // namespace quorate::zookeeper
