#include "group/core/peers.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

Peer& Peers::add(MemberId id, Nanos now) {
    if (peers_.size() >= most_) {
        const auto worth = [](const auto& each) {
            return std::pair(each.second.kept, each.second.heard_at);
        };
        const MemberId evicted = std::ranges::min_element(peers_, {}, worth)->first;
        erase_peers_if([evicted](const Entry& entry) { return entry.first == evicted; });
    }
    Peer& peer = peers_[id];
    peer.heard_at = now;
    return peer;
}

const Peer& Peers::introduce(MemberId id, const wire::Introduction& intro, Nanos now) {
    Peer& peer = at(id, now);
    peer.intro = intro;
    if (peer.address.endpoint.empty()) locate(id, intro.endpoint, now);
    return peer;
}

void Peers::locate(MemberId id, const std::string& endpoint, Nanos version) {
    Peer& peer = at(id, version);
    Address& address = peer.address;
    if (version < address.version) return;
    if (!peer.sent_farewell && (endpoint != address.endpoint || version > address.dead_at))
        address.dead_at = base::never;
    address.endpoint = endpoint;
    address.version = version;
}

Nanos Peers::heard(MemberId id, const base::PublicKey& key, Nanos now, std::uint64_t run) {
    Peer& peer = at(id, now);
    peer.key = key;
    peer.key_run = run;
    return std::exchange(peer.heard_at, now);
}

void Peers::describes_itself(MemberId id, const wire::Standing& standing) {
    Peer* peer = look_up(id);
    if (peer == nullptr) return;
    peer->keys_digest = standing.keys_digest;
    peer->newest_level = standing.newest_level;
    peer->older_start.reset();
    peer->tie_breaker = standing.tie_breaker;
}

void Peers::mark_older(MemberId id, base::Start start, Nanos now) {
    if (level_of(id) == 0 || start != start_of(id)) at(id, now).older_start = start;
}

bool Peers::is_older(MemberId id) const {
    const Peer* peer = find(id);
    if (peer == nullptr || !peer->older_start) return false;
    // With equal runs, a process that has announced its level is the original of a copy.
    const std::uint64_t run = peer->older_start->run;
    return run > run_of(id) || (run == run_of(id) && peer->newest_level == 0);
}

bool Peers::is_present(MemberId id) const {
    const Peer* peer = find(id);
    return peer != nullptr && !peer->is_dead() && peer->raft_heard_at != base::long_ago &&
           !is_older(id);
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
    if (peer.is_dead()) return false;
    peer.address.dead_at = now;
    return true;
}

void Peers::mark_left(MemberId id) {
    if (Peer* peer = look_up(id)) peer->left_cleanly = true;
}

void Peers::revive(MemberId id) {
    Peer* peer = look_up(id);
    if (peer == nullptr) return;
    peer->address.dead_at = base::never;
    peer->sent_farewell = false;
}

void Peers::starts_again(MemberId id, base::Start start, Nanos now) {
    set_start(id, start);
    Peer& peer = at(id, now);
    peer.address.version = Address::outdated;
    peer.left_cleanly = false;
    peer.newest_level = 0;
    peer.run_known_at = now;
}

void Peers::forget_endpoints() {
    for (auto& [id, peer] : peers_) peer.address.version = Address::outdated;
}

void Peers::set_start(MemberId id, base::Start start) {
    runs_[id] = start;
    // Bound the table by dropping the ids that are not current peers. A deployment has few durable
    // members, so only forged ids can make the table this large.
    if (runs_.size() > 2 * most_) {
        std::erase_if(runs_, [this](const auto& known) { return find(known.first) == nullptr; });
    }
}

const Peer* Peers::search(MemberId id) const {
    const auto found = peers_.find(id);
    if (found == peers_.end()) return nullptr;
    last_found_ = &*found;
    return &found->second;
}

HelloTarget& Peers::add_target(const std::string& endpoint, Nanos now, bool seed) {
    if (!seed && !targets_.contains(endpoint)) ++peer_count_;
    HelloTarget& target = add_hint(endpoint, now);
    target.seed |= seed;
    if (std::exchange(target.hinted, false)) target.next_at = now;
    timers_.arm(Timer::hellos, target.due_at());
    return target;
}

HelloTarget& Peers::add_hint(const std::string& endpoint, Nanos now) {
    if (HelloTarget* known = find_target(endpoint)) return *known;
    if (targets_.size() >= most_) {
        // Evict the least trustworthy endpoint: beacon hints first (they can be forged), seeds
        // last.
        const auto cost = [](const auto& entry) {
            const HelloTarget& target = entry.second;
            return target.hinted ? 0 : target.seed ? 3 : target.answered ? 2 : 1;
        };
        targets_.erase(std::ranges::min_element(targets_, {}, cost));
    }
    HelloTarget& target = targets_[endpoint];
    target.added_at = now;
    target.hinted = true;
    return target;
}

void Peers::request_reply(const std::string& endpoint, Nanos now, Nanos since) {
    const HelloTarget* known = find_target(endpoint);
    if (endpoint.empty() || (known != nullptr && known->sent_at >= since)) return;
    add_target(endpoint, now).required_at = now;
    timers_.arm(Timer::hellos, now);
}

void Peers::request_within(const std::string& endpoint, Nanos interval) {
    HelloTarget* target = find_target(endpoint);
    if (target == nullptr) return;
    target->required_at = std::min(target->required_at, target->sent_at + interval);
    timers_.arm(Timer::hellos, target->due_at());
}

void Peers::rediscover(Nanos now) {
    for (const auto& [id, peer] : peers_) add_target(peer.address.endpoint, now);
    for (auto& [endpoint, target] : targets_) target.next_at = now;
    timers_.arm(Timer::hellos, now);
}

void Peers::vacate(const std::string& endpoint, MemberId owner) {
    const HelloTarget* target = find_target(endpoint);
    if (target != nullptr && target->owner == owner && !target->seed) {
        targets_.erase(endpoint);
    }
}

HelloTarget* Peers::find_target(const std::string& endpoint) {
    const auto found = targets_.find(endpoint);
    return found == targets_.end() ? nullptr : &found->second;
}

std::pair<const std::string, HelloTarget>* Peers::find_target(std::uint64_t nonce) {
    const auto found = std::ranges::find_if(targets_, [nonce](const auto& each) {
        return each.second.asked_at(nonce) != base::long_ago;
    });
    return found == targets_.end() ? nullptr : &*found;
}

std::vector<wire::Contact> Peers::contacts(Nanos now, Nanos fresh, std::size_t most,
                                           MemberId from) const {
    std::vector<wire::Contact> contacts;
    auto each = peers_.lower_bound(from);
    for (std::size_t i = 0; i < peers_.size() && contacts.size() < most; ++i, ++each) {
        if (each == peers_.end()) each = peers_.begin();
        const auto& [id, peer] = *each;
        if (!peer.is_dead() && peer.answered_at + fresh >= now && !peer.address.endpoint.empty()) {
            contacts.push_back({id, peer.address.endpoint, peer.key});
        }
    }
    return contacts;
}

void Peers::recount_peers() {
    peer_count_ = static_cast<std::size_t>(
        std::count_if(targets_.begin(), targets_.end(), [](const auto& each) {
            const HelloTarget& target = each.second;
            return target.answered || !(target.hinted || target.seed);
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
