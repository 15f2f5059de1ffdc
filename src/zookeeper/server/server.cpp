#include "zookeeper/server/server.h"

#include <algorithm>
#include <utility>

#include "base/buffer.h"
#include "zookeeper/server/answer_writer.h"

namespace quorate::zookeeper {

Server::Server(Store& store, Settings settings)
    : store_(store),
      settings_(std::move(settings)),
      seen_(settings_.ensemble),
      refusals_(settings_.on_refusal),
      metrics_at_(settings_.on_metrics ? base::Nanos() : base::never) {
    notify_missed_ = [this](ConnectionId connection, Event event, std::string_view path) {
        send_watch_event(connection, event, path, unknown_zxid);
    };
}

// ---- connections ----

ConnectionId Server::connected(std::string_view address, std::uint16_t port, base::Nanos now) {
    const ConnectionId id = ++last_id_;
    auto client = std::make_unique<Client>(id, address, port);
    if (settings_.skips_access_lists) client->rights.allow_all();
    clients_.emplace(id, std::move(client));
    connect_deadlines_.emplace_back(now + settings_.greet_within, id);
    return id;
}

void Server::turned_away(std::string_view address, std::size_t most, base::Nanos now) {
    ++counts_.turned_away;
    refusals_.log(
        address,
        "too many connections from that address (maxClientCnxns is " + std::to_string(most) + ')',
        now);
}

void Server::disconnected(ConnectionId id) {
    Client* client = find(id);
    if (client == nullptr) return;
    watches_.forget(id);
    forget_session(*client);
    bytes_under_way_ -= client->bytes_under_way;
    clients_.erase(id);
}

Client* Server::find(ConnectionId id) {
    const auto found = clients_.find(id);
    return found == clients_.end() ? nullptr : found->second.get();
}

void Server::end(Client& client, Client::State how) {
    if (client.state == Client::State::is_gone) return;
    client.state = how;
    touch(client);
}

void Server::touch(Client& client) {
    if (!std::exchange(client.is_touched, true)) touched_.push_back(client.id);
}

// ---- processing and output ----

void Server::turn(base::Nanos now) {
    turn_at_ = now;
    if (!heard_.empty()) {
        for (const SessionId session : heard_) {
            const auto of = by_session_.find(session);
            if (Client* client = of == by_session_.end() ? nullptr : find(of->second)) {
                client->is_heard = false;
            }
        }
        store_.heard(heard_);
        heard_.clear();
    }
    fire_watches();
    notice_mode();
    is_scanning_ = false;
    for (const ConnectionId id : std::exchange(with_news_, {})) {
        Client* client = find(id);
        if (client == nullptr) continue;
        client->has_news = false;
        process_pending(*client, now);
    }
    close_gone_sessions();
    check_held_output(now);
    while (!connect_deadlines_.empty() && connect_deadlines_.front().first <= now) {
        Client* client = find(connect_deadlines_.front().second);
        if (client != nullptr && client->state <= Client::State::opens) {
            ++counts_.never_greeted;
            end(*client);
        }
        connect_deadlines_.pop_front();
    }
    refusals_.turn(now);
    show_metrics(now);
}

base::Nanos Server::due() const {
    if (is_scanning_) return base::Nanos();
    return std::min({held_until_,
                     connect_deadlines_.empty() ? base::never : connect_deadlines_.front().first,
                     refusals_.due(), metrics_at_});
}

void Server::fire_watches() {
    changes_.clear();
    if (!store_.follow(changes_)) {
        // The store could not list all changes, so watch events may have been missed. Disconnect
        // every client that has watches. The clients restore their watches when they reconnect.
        for (const ConnectionId id : watches_.watching()) end(*find(id));
        ephemerals_.forget();
        return;
    }
    ephemerals_.follow(changes_, store_.tree());
    if (watches_.size() == 0) return;
    for (const registry::Recorded& change : changes_) {
        watches_.trigger(change, [&](ConnectionId connection, Event event, std::string_view path) {
            const Client* client = find(connection);
            const registry::Node* node =
                event == Event::children_changed ? seen_.find(store_.tree(), path) : nullptr;
            // A client receives an event only if it may read the znode. A children_changed event is
            // checked against the current ACL of the watched parent. If that parent has since been
            // deleted, there is no ACL to check, so send the event anyway.
            const bool may_know =
                event != Event::children_changed
                    ? client->rights.may(registry::may_read, change.access)
                    : node == nullptr || client->rights.may(registry::may_read, node->access);
            if (may_know) send_watch_event(connection, event, path, change.at);
        });
    }
}

void Server::send_watch_event(ConnectionId connection, Event event, std::string_view path,
                              std::uint64_t at) {
    Client& client = *find(connection);
    if (client.state != Client::State::is_served) return;
    // To clients the config znode has always existed, so report its creation as a data change.
    if (event == Event::created && path == VisibleTree::config_path) event = Event::data_changed;
    AnswerWriter writer(client.out, event_xid, at);
    writer.body().number(static_cast<std::int32_t>(event));
    writer.body().number(connected_state);
    writer.body().bytes(path);
    writer.end(Code::ok);
    ++client.stats.sent;
    ++stats_.sent;
    if (client.waiting() > settings_.most_bytes_waiting + settings_.most_request_bytes) {
        return end(client);
    }
    touch(client);
}

std::vector<ConnectionId> Server::take_touched() {
    for (const ConnectionId id : touched_) {
        if (Client* client = find(id)) client->is_touched = false;
    }
    return std::exchange(touched_, {});
}

Server::Output Server::output(ConnectionId id, base::Nanos now) {
    Client* client = find(id);
    if (client == nullptr || client->state == Client::State::is_gone) return {{}, true};
    const bool parts = client->state == Client::State::parts;
    if (client->waiting() == 0) return {{}, parts};
    if (!is_confirmed(*client, now)) {
        if (!std::exchange(client->is_held, true)) {
            client->held_since = now;
            held_.push_back(id);
        }
        held_until_ = std::min(held_until_, now + client->session.timeout / 3);
        return {};
    }
    return {std::string_view(client->out).substr(client->sent), parts};
}

void Server::sent(ConnectionId id, std::size_t bytes, base::Nanos now) {
    Client* client = find(id);
    if (client == nullptr || bytes == 0) return;
    const bool was_full = client->waiting() > settings_.most_bytes_before_answers;
    client->sent += bytes;
    counts_.bytes_sent += bytes;
    if (client->waiting() == 0) {
        base::empty_buffer(client->out, most_kept);
        client->sent = 0;
    } else if (client->sent > settings_.most_bytes_before_answers) {
        client->out.erase(0, std::exchange(client->sent, 0));
    }
    if (was_full) process_pending(*client, now);
}

}  // namespace quorate::zookeeper
