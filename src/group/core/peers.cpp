#include "group/core/peers.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

Peer& Peers::at(MemberId id, Nanos now) {
    if (Peer* known = look_up(id)) return *known;
    if (peers_.size() >= most_) {
        const auto oldest =
            std::min_element(peers_.begin(), peers_.end(), [](const auto& a, const auto& b) {
                return std::pair(a.second.kept, a.second.heard_at) <
                       std::pair(b.second.kept, b.second.heard_at);
            });
        peers_.erase(oldest);
    }
    Peer& peer = peers_[id];
    peer.heard_at = now;
    return peer;
}

const Peer& Peers::introduce(MemberId id, const wire::Introduction& intro, Nanos now) {
    Peer& peer = at(id, now);
    if (peer.intro.endpoint != intro.endpoint) peer.known_at = now;
    peer.intro = intro;
    peer.located = true;
    return peer;
}

Nanos Peers::heard(MemberId id, const base::PublicKey& key, Nanos now, std::uint64_t run) {
    Peer& peer = at(id, now);
    peer.key = key;
    peer.key_run = run;
    return std::exchange(peer.heard_at, now);
}

void Peers::describes_itself(MemberId id, const wire::Introduction& intro,
                             const wire::Standing& standing) {
    Peer* peer = look_up(id);
    if (peer == nullptr) return;
    peer->keys_digest = standing.keys_digest;
    peer->newest_level = std::max(intro.level, standing.newest_level);
    peer->tie_breaker = standing.tie_breaker;
}

const Peer& Peers::answered(MemberId id, const wire::Standing& standing, bool same_spec,
                            bool same_but_size, Nanos now, std::uint32_t size, bool durable) {
    Peer& peer = at(id, now);
    peer.standing = standing;
    peer.same_spec = same_spec;
    peer.same_but_size = same_but_size;
    peer.size = size;
    peer.durable = durable;
    peer.answered_at = now;
    return peer;
}

bool Peers::found(MemberId id, Nanos asked_at) {
    Peer* peer = look_up(id);
    if (peer == nullptr || asked_at < peer->found_at) return false;
    peer->found_at = asked_at;
    return true;
}

void Peers::shows(MemberId id, std::vector<Property> properties) {
    if (Peer* peer = look_up(id)) peer->properties = std::move(properties);
}

void Peers::measured(MemberId id, Nanos round_trip) {
    if (Peer* peer = look_up(id)) peer->round_trip = round_trip;
}

void Peers::sent_to(MemberId id, Nanos now) {
    if (Peer* peer = look_up(id)) peer->sent_at = now;
}

void Peers::heard_indirectly(MemberId id, Nanos now) {
    if (Peer* peer = look_up(id)) peer->heard_indirectly_at = now;
}

void Peers::keep(MemberId id, bool kept) {
    if (Peer* peer = look_up(id)) peer->kept = kept;
}

bool Peers::mark_dead(MemberId id, bool sent_farewell, Nanos now) {
    Peer& peer = at(id, now);
    peer.sent_farewell |= sent_farewell;
    if (std::exchange(peer.dead, true)) return false;
    peer.dead_at = now;
    return true;
}

void Peers::mark_left(MemberId id) {
    if (Peer* peer = look_up(id)) peer->left_cleanly = true;
}

void Peers::revive(MemberId id) {
    if (Peer* peer = look_up(id)) peer->dead = peer->sent_farewell = false;
}

void Peers::starts_again(MemberId id, base::Start start, Nanos now) {
    set_start(id, start);
    Peer& peer = at(id, now);
    peer.located = peer.sent_farewell = false;
    peer.newest_level = 0;
    peer.run_known_at = now;
}

void Peers::forget_endpoints() {
    for (auto& [id, peer] : peers_) peer.located = false;
}

void Peers::set_start(MemberId id, base::Start start) {
    runs_[id] = start;
    // Bound the table by dropping the ids that are not current peers. A deployment has few durable
    // members, so only forged ids can make the table this large.
    if (runs_.size() > 2 * most_) {
        std::erase_if(runs_, [this](const auto& known) { return find(known.first) == nullptr; });
    }
}

Peer* Peers::look_up(MemberId id) {
    const auto found = peers_.find(id);
    return found == peers_.end() ? nullptr : &found->second;
}

const Peer* Peers::find(MemberId id) const {
    const auto found = peers_.find(id);
    return found == peers_.end() ? nullptr : &found->second;
}

HelloTarget& Peers::greet(const std::string& endpoint, Nanos now, bool seed) {
    const auto found = greetings_.find(endpoint);
    if (found != greetings_.end()) {
        found->second.seed |= seed;
        if (found->second.hinted) {
            found->second.hinted = false;
            found->second.next_at = now;
        }
        return found->second;
    }
    HelloTarget& greeting = add_greeting(endpoint, now);
    greeting.seed = seed;
    greeting.next_at = now;
    if (!seed) ++peer_count_;
    return greeting;
}

HelloTarget& Peers::greet_hinted(const std::string& endpoint, Nanos now) {
    const auto found = greetings_.find(endpoint);
    if (found != greetings_.end()) return found->second;
    HelloTarget& greeting = add_greeting(endpoint, now);
    greeting.hinted = true;
    greeting.next_at = base::never;
    return greeting;
}

HelloTarget& Peers::add_greeting(const std::string& endpoint, Nanos now) {
    if (greetings_.size() >= most_) {
        // Evict the least trustworthy endpoint: beacon hints first (they can be forged), seeds
        // last.
        const auto cost = [](const auto& entry) {
            const HelloTarget& greeting = entry.second;
            return greeting.hinted ? 0 : greeting.seed ? 3 : greeting.answered ? 2 : 1;
        };
        greetings_.erase(
            std::min_element(greetings_.begin(), greetings_.end(),
                             [&](const auto& a, const auto& b) { return cost(a) < cost(b); }));
    }
    HelloTarget& greeting = greetings_[endpoint];
    greeting.added_at = now;
    return greeting;
}

void Peers::greet_now(const std::string& endpoint, Nanos now) {
    HelloTarget& greeting = greet(endpoint, now);
    greeting.urgent = true;
    greeting.next_at = now;
}

void Peers::greet_all_again(Nanos now) {
    for (const auto& [id, peer] : peers_) greet(peer.intro.endpoint, now);
    for (auto& [endpoint, greeting] : greetings_) {
        if (!greeting.hinted) greeting.next_at = now;
    }
}

void Peers::vacate(const std::string& endpoint, MemberId owner) {
    const HelloTarget* greeting = find_greeting(endpoint);
    if (greeting != nullptr && greeting->owner == owner && !greeting->seed) {
        greetings_.erase(endpoint);
    }
}

HelloTarget* Peers::find_greeting(const std::string& endpoint) {
    const auto found = greetings_.find(endpoint);
    return found == greetings_.end() ? nullptr : &found->second;
}

std::vector<wire::Contact> Peers::contacts(Nanos now, Nanos fresh, std::size_t most,
                                           MemberId from) const {
    std::vector<wire::Contact> contacts;
    auto each = peers_.lower_bound(from);
    for (std::size_t i = 0; i < peers_.size() && contacts.size() < most; ++i, ++each) {
        if (each == peers_.end()) each = peers_.begin();
        const auto& [id, peer] = *each;
        if (!peer.dead && peer.answered_at + fresh >= now && !peer.intro.endpoint.empty()) {
            contacts.push_back({id, peer.intro.endpoint, peer.key});
        }
    }
    return contacts;
}

void Peers::recount_peers() {
    peer_count_ = static_cast<std::size_t>(
        std::count_if(greetings_.begin(), greetings_.end(), [](const auto& each) {
            const HelloTarget& greeting = each.second;
            return greeting.answered || !(greeting.hinted || greeting.seed);
        }));
}

void Peers::connected(io::ConnectionId connection, MemberId id) {
    if (connection == 0) return;
    if (connections_.size() >= most_ && !connections_.contains(connection)) {
        connections_.erase(connections_.begin());
    }
    connections_[connection] = id;
    if (Peer* peer = look_up(id)) peer->connection = connection;
}

bool Peers::is_connected(MemberId id) const {
    return std::ranges::any_of(connections_, [id](const auto& each) { return each.second == id; });
}

MemberId Peers::disconnected(io::ConnectionId connection) {
    const auto found = connections_.find(connection);
    if (found == connections_.end()) return {};
    const MemberId id = found->second;
    connections_.erase(found);
    return id;
}

}  // namespace quorate::group
