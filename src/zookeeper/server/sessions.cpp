// The part of Server that opens, resumes and ends sessions.
#include <algorithm>
#include <utility>

#include "support/milliseconds.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

namespace {

using std::chrono::milliseconds;

/// Writes the connect response. If `session.id` is 0, the timeout and password are zero too.
void write_session(const Session& session, const Client& client, RecordWriter& writer) {
    const std::size_t frame = writer.begin_frame();
    writer.number(0);  // protocol version
    writer.number(session.id == 0 ? 0
                                  : static_cast<std::int32_t>(support::whole_ms(session.timeout)));
    writer.long_number(static_cast<std::int64_t>(session.id));
    const Password none{};
    const Password& password = session.id == 0 ? none : session.password;
    writer.bytes({password.data(), password.size()});
    if (client.knows_read_only) writer.flag(client.only_reads);
    writer.end_frame(frame);
}

}  // namespace

void Server::handle_connect(Client& client, std::string_view frame) {
    RecordReader reader(frame);
    reader.number();  // protocol version
    client.seen = static_cast<std::uint64_t>(reader.long_number());
    const base::Nanos timeout = milliseconds(reader.number());
    const auto id = static_cast<SessionId>(reader.long_number());
    const std::string_view password = reader.buffer();
    if (reader.broken()) return end(client);
    client.knows_read_only = !reader.rest().empty();
    client.accepts_read_only = client.knows_read_only && reader.flag();
    client.wanted = {id, {}, std::clamp(timeout, settings_.shortest(), settings_.longest())};
    if (password.size() == client.wanted.password.size()) {
        std::copy(password.begin(), password.end(), client.wanted.password.begin());
    }
    ++counts_.greetings;
    // Refresh `serves_` first, so that a client starts waiting for a session only while `serves_`
    // is true. If the quorum is lost later, notice_mode() then detects the change and ends the
    // wait.
    notice_mode();
    if (!serves_) return serve_read_only(client);
    client.state = Client::State::opens;
    open(client, false);
}

/// Serves the client in read-only mode from possibly stale local data, without involving the group.
/// That requires a client that accepts read-only mode, and a local tree that is neither empty nor
/// older than the client's last zxid. Otherwise this disconnects the client, so that it tries
/// another server.
void Server::serve_read_only(Client& client) {
    const bool has_read_all = client.seen <= store_.changed_at() && store_.changed_at() > 0;
    if (!client.accepts_read_only || !has_read_all) return end(client);
    // A new read-only client gets a session id with this bit set. The group never assigns ids this
    // large, so the id cannot be resumed as a real session.
    constexpr SessionId made_up = SessionId{1} << 55;
    client.only_reads = true;
    client.session = client.wanted;
    if (client.wanted.id == 0) client.session.id = made_up | client.id;
    RecordWriter writer(client.out);
    write_session(client.session, client, writer);
    client.state = Client::State::is_served;
    touch(client);
}

/// Updates `serves_`, and handles a transition between serving and not serving.
/// - When service resumes, read-only clients are disconnected so that they get a real session.
/// - When it stops, clients that accept read-only mode are disconnected so that they can reconnect
/// here or elsewhere. Clients still waiting for a session go to serve_read_only().
void Server::notice_mode() {
    const bool serves = store_.mode().has_value();
    if (std::exchange(serves_, serves) == serves) return;
    for (const auto& [id, client] : clients_) {
        const bool is_better_off = serves ? client->only_reads : client->accepts_read_only;
        if (is_better_off && client->state == Client::State::is_served) end(*client);
        if (client->state == Client::State::opens) {
            serve_read_only(*client);
            schedule_pending(*client);  // to parse requests that followed the connect request
        }
    }
}

void Server::open(Client& client, bool synced) {
    if (client.seen <= store_.changed_at()) {
        store_.open(client.wanted,
                    [this, id = client.id, is_new = client.wanted.id == 0](
                        std::optional<Session> session) { opened(id, is_new, session); });
        return;
    }
    if (synced) return end(client);
    store_.sync([this, id = client.id](bool known) {
        Client* still = find(id);
        if (still == nullptr || still->state != Client::State::opens) return;
        known ? open(*still, true) : end(*still);
    });
}

void Server::opened(ConnectionId id, bool is_new, const std::optional<Session>& session) {
    Client* client = find(id);
    if (client == nullptr || client->state != Client::State::opens) {
        // The client is no longer waiting. If the session is new, the client never learned its id
        // and cannot resume it, so close it.
        if (is_new && session && session->id != 0) store_.close(session->id, [](Changed) {});
        return;
    }
    if (!session) return end(*client);
    client->session = *session;
    RecordWriter writer(client->out);
    write_session(*session, *client, writer);
    if (session->id == 0) return end(*client, Client::State::parts);
    client->state = Client::State::is_served;
    ConnectionId& connection = by_session_[session->id];
    if (Client* former = find(connection)) end(*former);
    connection = id;
    touch(*client);
    // Parse any requests that followed the connect request.
    schedule_pending(*client);
}

/// Detaches the client from its session. output() then no longer withholds the client's responses
/// while waiting for the group to confirm that the session is alive.
void Server::forget_session(Client& client) {
    const auto of = by_session_.find(client.session.id);
    if (of != by_session_.end() && of->second == client.id) by_session_.erase(of);
    client.session.id = 0;
}

bool Server::is_confirmed(const Client& client, base::Nanos now) const {
    if (client.session.id == 0 || client.only_reads) return true;
    return now - store_.confirmed_at(client.session.id) <= client.session.timeout / 3;
}

/// Releases a client's withheld output once the group has confirmed that the session is alive.
/// Otherwise closes the connection when both of these hold:
/// - The last confirmation is two thirds of the session timeout old. A client abandons a server
///   that has been silent for that long.
/// - The output has waited for a third of the timeout. This protects a client whose last
///   confirmation is old merely because the client was idle.
void Server::check_held_output(base::Nanos now) {
    held_until_ = base::never;
    std::erase_if(held_, [&](ConnectionId id) {
        Client* client = find(id);
        if (client == nullptr) return true;
        if (is_confirmed(*client, now)) {
            client->is_held = false;
            touch(*client);
            return true;
        }
        const base::Nanos third = client->session.timeout / 3;
        const base::Nanos until = std::max(store_.confirmed_at(client->session.id) + 2 * third,
                                           client->held_since + third);
        if (now >= until) end(*client);
        if (now < until) held_until_ = std::min(held_until_, until);
        return now >= until;
    });
}

void Server::close_gone_sessions() {
    for (const SessionId session : store_.gone()) {
        const auto of = by_session_.find(session);
        Client* client = of == by_session_.end() ? nullptr : find(of->second);
        // Keep the connection of a client that is waiting for its closeSession response.
        if (client != nullptr && !client->closes) end(*client);
    }
}

}  // namespace quorate::zookeeper
