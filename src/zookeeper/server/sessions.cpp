// Of Server, how sessions begin, go on and end.
#include <algorithm>
#include <utility>

#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

namespace {

using std::chrono::milliseconds;

std::int32_t in_ms(base::Nanos time) {
    return static_cast<std::int32_t>(std::chrono::duration_cast<milliseconds>(time).count());
}

/// Zeros where there is no session.
void write_session(const Session& session, const Client& client, RecordWriter& writer) {
    const std::size_t frame = writer.begin_frame();
    writer.number(0);  // the protocol's version
    writer.number(session.id == 0 ? 0 : in_ms(session.timeout));
    writer.long_number(static_cast<std::int64_t>(session.id));
    const Password none{};
    const Password& password = session.id == 0 ? none : session.password;
    writer.bytes({password.data(), password.size()});
    if (client.knows_read_only) writer.flag(client.only_reads);
    writer.end_frame(frame);
}

}  // namespace

void Server::greet(Client& client, std::string_view frame) {
    RecordReader reader(frame);
    reader.number();  // the protocol's version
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
    // Nobody waits for a session unless `serves_`: so no loss of the quorum passes unnoticed.
    notice_mode();
    if (!serves_) return let_it_read(client);
    client.state = Client::State::opens;
    open(client, false);
}

/// What this server has, though it may be old, if the client says that it can live with that. The
/// group hears nothing of it. Any other client is to try another server.
void Server::let_it_read(Client& client) {
    const bool has_read_all = client.seen <= store_.changed_at() && store_.changed_at() > 0;
    if (!client.accepts_read_only || !has_read_all) return end(client);
    // No group gives such numbers away: other servers will know that it is none of theirs.
    constexpr SessionId made_up = SessionId{1} << 55;
    client.only_reads = true;
    client.session = client.wanted;
    if (client.wanted.id == 0) client.session.id = made_up | client.id;
    RecordWriter writer(client.out);
    write_session(client.session, client, writer);
    client.state = Client::State::is_served;
    touch(client);
}

/// Who can only be served better elsewhere, or by now, is to come again. Who waits for a session
/// that nobody can give now is treated as one who comes now.
void Server::notice_mode() {
    const bool serves = store_.mode().has_value();
    if (std::exchange(serves_, serves) == serves) return;
    for (const auto& [id, client] : clients_) {
        const bool is_better_off = serves ? client->only_reads : client->accepts_read_only;
        if (is_better_off && client->state == Client::State::is_served) end(*client);
        if (client->state == Client::State::opens) {
            let_it_read(*client);
            go_on_soon(*client);  // what came behind the greeting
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
        // Nobody knows of it but this server.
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
    // What came behind the greeting.
    go_on_soon(*client);
}

/// Nobody confirms it any more.
void Server::forget_session(Client& client) {
    const auto of = by_session_.find(client.session.id);
    if (of != by_session_.end() && of->second == client.id) by_session_.erase(of);
    client.session.id = 0;
}

bool Server::is_confirmed(const Client& client, base::Nanos now) const {
    if (client.session.id == 0 || client.only_reads) return true;
    return now - store_.confirmed_at(client.session.id) <= client.session.timeout / 3;
}

/// A client gives up a server that it hasn't heard for two thirds of its timeout. It may as well
/// look for another one at once. One that was silent itself until now waits a third for its answer.
void Server::look_at_held(base::Nanos now) {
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

void Server::end_those_gone() {
    for (const SessionId session : store_.gone()) {
        const auto of = by_session_.find(session);
        Client* client = of == by_session_.end() ? nullptr : find(of->second);
        // One that closes its session waits for the answer.
        if (client != nullptr && !client->closes) end(*client);
    }
}

}  // namespace quorate::zookeeper
