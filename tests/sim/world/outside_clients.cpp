#include "tests/sim/world/outside_clients.h"

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

using namespace std::chrono_literals;

void OutsideClients::begin() {
    for (std::uint32_t i = 0; i < world_.profile().outside_clients; ++i) {
        clients_.push_back(std::make_unique<Client>());
        clients_.back()->path = "/client-" + std::to_string(i);
        act_later(*clients_.back());
    }
}

void OutsideClients::act_later(Client& client) {
    world_.scheduler().after(random_.between(1ms, timeout / 8), [this, &client] {
        act(client);
        act_later(client);
    });
}

serving::ClientStore* OutsideClients::store_of(Life life) {
    Process* process = world_.find(life);
    if (process == nullptr) stores_.erase(life);
    if (process == nullptr || process->leaving) return nullptr;
    std::unique_ptr<serving::ClientStore>& store = stores_[life];
    if (store) return store.get();
    store = std::make_unique<serving::ClientStore>(serving::ClientStore::Backend{
        .feed = process->mailbox.clients(),
        .ask =
            [this, life](io::ClientRequests requests) {
                Process* const served = world_.find(life);
                if (served != nullptr) world_.ask_for_clients(*served, std::move(requests));
            },
        .collect = [] {},
        .sync = [](const std::function<void(bool)>& done) { done(false); },
        .mode = [] { return std::optional(zookeeper::Store::Mode::follower); },
        .now = [process] { return process->clock.now().elapsed; },
        .generate_password =
            [this] {
                zookeeper::Password password{};
                for (char& each : password) each = static_cast<char>(random_.next());
                return password;
            }});
    store->begin();
    return store.get();
}

void OutsideClients::act(Client& client) {
    const Nanos now = world_.scheduler().now();
    const Process* server = world_.find(client.server);
    if (server == nullptr || (client.is_served && now >= client.believes_until())) {
        return look_for_server(client);
    }
    if (world_.stopped(server->node)) return;
    serving::ClientStore* store = store_of(client.server);
    if (store == nullptr) return look_for_server(client);
    if (!client.is_served) {
        if (random_.one_in(20)) look_for_server(client);
        return;
    }
    const zookeeper::SessionId sessions[] = {client.session.id};
    store->heard(sessions);
    if (is_confirmed(client, *store)) client.heard_at = now;
    if (!client.waits) write(client, *store);
    store->send();
}

void OutsideClients::look_for_server(Client& client) {
    client.server = 0;
    client.is_served = client.waits = false;
    const std::uint64_t visit = ++client.visit;
    const auto node = static_cast<Node>(random_.below(world_.machines()));
    Process* process = world_.process(node);
    const bool can_serve = process != nullptr && !world_.stopped(node) &&
                           world_.profile().role_of(node) != Role::witness;
    serving::ClientStore* store = can_serve ? store_of(process->life) : nullptr;
    if (store == nullptr) return;
    client.server = process->life;
    client.session.timeout = timeout;
    store->open(client.session, [this, &client, store, visit](const auto& session) {
        if (client.visit != visit) return;
        if (session) return let_in(client, *store, *session);
        client.server = 0;
    });
    store->send();
}

bool OutsideClients::is_confirmed(const Client& client, const serving::ClientStore& store) {
    const Process* server = world_.find(client.server);
    const Nanos confirmed = store.confirmed_at(client.session.id);
    return server->clock.now().elapsed - confirmed <= timeout / 3;
}

void OutsideClients::let_in(Client& client, const serving::ClientStore& store,
                            const zookeeper::Session& session) {
    const zookeeper::Session before = std::exchange(client.session, session);
    if (session.id == 0 || !is_confirmed(client, store)) {
        // The session has expired, or its confirmation is too old for the server to respond.
        if (session.id != 0) client.session = before;
        client.server = 0;
        return;
    }
    const Process& server = *world_.find(client.server);
    const consensus::StateMachine& machine = *server.loop->machine();
    const registry::Node* node = store.tree().find(client.path);
    if (node != nullptr && node->session != session.id) {
        if (machine.clients().find(node->session) == nullptr) {
            broken("what went with a client is gone when its session is over",
                   client.path + " is that of a former one");
        }
        // The node belongs to the client's earlier session, which stayed open in this incarnation
        // while the client was connected to another one.
        client.server = 0;
        return;
    }
    client.incarnation = machine.founding().incarnation;
    client.since = machine.applied();
    client.is_served = true;
    client.heard_at = world_.scheduler().now();
    // The client's earlier requests have been applied by now, or never will be.
    client.has_node = node != nullptr;
    client.version = node != nullptr ? node->version : 0;
    ++world_.counters().clients_served;
}

void OutsideClients::write(Client& client, serving::ClientStore& store) {
    std::vector<registry::Part> parts;
    if (client.has_node) {
        parts.emplace_back(registry::Set{client.path, Payload("x"), client.version});
    } else {
        parts.emplace_back(
            registry::Create{.path = client.path, .lifetime = registry::Lifetime::ephemeral});
    }
    // Some transactions include an operation that is invalid, or sets the node's counters.
    std::optional<ErrorCode> refusal;
    if (++client.writes % 7 == 0) {
        parts.emplace_back(registry::Check{std::string(registry::max_path_bytes + 1, '/')});
        refusal = ErrorCode::bad_argument;
    } else if (client.writes % 5 == 0) {
        const auto version = static_cast<std::uint32_t>(client.version + 10);
        parts.emplace_back(registry::SetStat{.path = client.path, .data_version = version});
    }
    client.waits = true;
    store.change({client.session.id, {}}, std::move(parts),
                 [this, &client, refusal, visit = client.visit](const zookeeper::Changed& changed) {
                     if (client.visit != visit) return;
                     client.waits = false;
                     if (changed.status != zookeeper::Changed::Status::known) {
                         return look_for_server(client);
                     }
                     if (changed.outcome.error) {
                         if (changed.outcome.error->code == refusal) return;
                         broken("a client's changes are done once and in their order",
                                client.path + ": " + changed.outcome.error->message);
                     }
                     client.version = changed.outcome.parts.back().version;
                     client.has_node = true;
                     ++world_.counters().clients_written;
                 });
}

void OutsideClients::turned(Process& process) {
    if (clients_.empty()) return;
    look_at_sessions(process);
    const auto store = stores_.find(process.life);
    if (store == stores_.end()) return;
    std::vector<registry::Recorded> changes;
    store->second->follow(changes);
    for (const std::uint64_t session : store->second->gone()) {
        for (const auto& client : clients_) {
            const bool is_it = client->session.id == session && client->server == process.life;
            if (is_it && client->is_served) look_for_server(*client);
        }
    }
    store->second->send();
}

void OutsideClients::look_at_sessions(const Process& process) const {
    const consensus::StateMachine* machine = process.loop->machine();
    if (machine == nullptr || world_.profile().role_of(process.node) == Role::witness) return;
    for (const auto& client : clients_) {
        const bool could_know = client->is_served &&
                                machine->founding().incarnation == client->incarnation &&
                                machine->applied() >= client->since;
        if (!could_know || machine->clients().find(client->session.id) != nullptr) continue;
        if (world_.scheduler().now() >= client->believes_until()) continue;
        broken("no session ends while its client may believe that it goes on",
               client->path + " was told something " +
                   seconds(world_.scheduler().now() - client->heard_at) + " s ago, and " +
                   process.label() + " knows of its session no more");
    }
}

}  // namespace quorate::sim
