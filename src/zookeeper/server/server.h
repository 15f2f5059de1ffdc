// Serves ZooKeeper's clients from a Store: connections as numbers, bytes in, bytes out.
//
//   Server server(store, settings);
//   const ConnectionId client = server.connected("10.0.0.7", 40112, now);
//   server.receive(client, bytes, now);
//   server.turn(now);                       // when the store has news, and at server.due()
//   for (const ConnectionId id : server.take_touched()) {
//       const Server::Output output = server.output(id, now);
//       server.sent(id, write(output.bytes), now);
//   }
//
// One thread, the store's. No call blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "zookeeper/server/client.h"
#include "zookeeper/server/ephemeral_count.h"
#include "zookeeper/server/refusals.h"
#include "zookeeper/server/seen_tree.h"
#include "zookeeper/server/settings.h"
#include "zookeeper/server/store.h"
#include "zookeeper/server/watches.h"

namespace quorate::zookeeper {

class Server {
public:
    Server(Store& store, Settings settings);
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    // ---- connections ----
    /// From `address`, in digits.
    ConnectionId connected(std::string_view address, std::uint16_t port, base::Nanos now);
    /// A connection from `address` was closed at once, as that host has `most` already.
    void turned_away(std::string_view address, std::size_t most, base::Nanos now);
    /// It has shown a certificate that is `subject`'s.
    void show_certificate(ConnectionId id, std::string_view subject);
    void receive(ConnectionId id, std::string_view bytes, base::Nanos now);
    /// False: what has come waits for answers to be read, and no more is to be read meanwhile.
    bool wants_more(ConnectionId id) const;
    void disconnected(ConnectionId id);

    // ---- what follows from it ----
    /// Follows the store: tells of changes, and answers what waited for them.
    void turn(base::Nanos now);
    /// When turn() is to be called at the latest.
    base::Nanos due() const;
    /// Those for whom output() may say something else than before, or wants_more().
    std::vector<ConnectionId> take_touched();
    struct Output {
        std::string_view bytes;
        bool ends = false;  ///< behind them: the connection is to be closed
    };
    /// What can be written now. Nothing while nobody has confirmed that the client's session goes
    /// on: it could feel safe while it ends.
    Output output(ConnectionId id, base::Nanos now);
    void sent(ConnectionId id, std::size_t bytes, base::Nanos now);

    /// Its own, and those of Settings::add_metrics.
    std::vector<ServerMetric> metrics();

private:
    friend class Words;
    using Clients = std::unordered_map<ConnectionId, std::unique_ptr<Client>>;

    Client* find(ConnectionId id);
    void touch(Client& client);
    /// Its connection is to be closed: at once, or when all was sent.
    void end(Client& client, Client::State how = Client::State::is_gone);

    // sessions.cpp
    void greet(Client& client, std::string_view frame);
    void let_it_read(Client& client);
    void open(Client& client, bool synced);
    void opened(ConnectionId id, bool is_new, const std::optional<Session>& session);
    bool is_confirmed(const Client& client, base::Nanos now) const;
    void look_at_held(base::Nanos now);
    void end_those_gone();
    void forget_session(Client& client);
    void notice_mode();

    // logins.cpp
    bool see_to_login(Client& client, const Request& request, RecordReader& reader,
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
    /// Asks the store for what may be done by now.
    void ask_store(Client& client);
    void ask_for_changes(Client& client, const Request& request, std::uint64_t number);
    /// What the store answers comes here.
    void know(ConnectionId id, std::uint64_t number, Changed changed);

    // answers.cpp
    /// In the next turn.
    void go_on_soon(Client& client);
    /// Answers what can be answered, in its order.
    void go_on(Client& client, base::Nanos now);
    bool answer(Client& client, Request& request, base::Nanos now);
    void answer_known(Client& client, const Request& request);
    bool find_ephemerals(Client& client, Request& request);
    void answer_read(Client& client, const Request& request, std::string_view body);
    void took(Client& client, const Request& request, base::Nanos now);

    void tell(ConnectionId who, Event event, std::string_view path, std::uint64_t at);
    void tell_of_changes();

    Store& store_;
    Settings settings_;
    SeenTree seen_;
    Watches watches_;
    Watches::Tell tell_late_;  ///< of what changed before the client asked
    Clients clients_;
    std::unordered_map<SessionId, ConnectionId> by_session_;
    ConnectionId last_id_ = 0;
    std::vector<ConnectionId> touched_;
    std::vector<ConnectionId> with_news_;
    bool serves_ = false;      ///< as the store's mode was seen last
    bool is_looking_ = false;  ///< through the tree, for somebody, and goes on in the next turn
    std::vector<ConnectionId> held_;
    base::Nanos held_until_ = base::never;  ///< then the first of them is given up
    std::deque<std::pair<base::Nanos, ConnectionId>> greeting_;
    std::vector<SessionId> heard_;
    std::size_t bytes_under_way_ = 0;  ///< of all clients
    std::vector<registry::Recorded> changes_;
    base::Nanos turn_at_{};  ///< of the last turn, in which the store answers
    Refusals refusals_;
    Figures figures_;
    Counts counts_;
    EphemeralCount ephemerals_;
    base::Nanos metrics_at_;  ///< they are shown next; never: nobody wants them
};

}  // namespace quorate::zookeeper
