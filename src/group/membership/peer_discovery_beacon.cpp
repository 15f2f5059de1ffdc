// The part of PeerDiscovery that sends beacon announcements and dials the peers that they reveal.
#include <algorithm>

#include "group/membership/discovery_rules.h"
#include "group/membership/hubs.h"
#include "group/membership/peer_discovery.h"

namespace quorate::group {

/// Returns the time between beacon announcements. Every member receives each announcement, so the
/// interval grows with the number of members, up to 3 * resting_interval.
Nanos PeerDiscovery::announcement_interval() const {
    const std::size_t crowd = context_.options.crowd;
    // Unlike peer_count(), greetings() includes the endpoints that are known only from beacons.
    const bool hears_few = peers_.greetings().size() <= crowd && !uses_hubs(context_);
    if (!is_settled() && hears_few) return 2 * context_.timing().heartbeat;
    const std::size_t peer_count = std::max(peers_.peer_count(), group_.roster().size());
    return std::clamp<Nanos>(resting_interval * peer_count / crowd, resting_interval,
                             3 * resting_interval);
}

void PeerDiscovery::announce() {
    if (context_.now() < announce_at_) return;
    announce_at_ = context_.now() + announcement_interval();
    wire::Frame& frame = announcement_;
    if (!std::holds_alternative<wire::Beacon>(frame.body)) frame.body = wire::Beacon{};
    auto& beacon = std::get<wire::Beacon>(frame.body);
    frame.header.group = context_.options.group;
    frame.header.incarnation = group_.incarnation();
    frame.header.sender = context_.self;
    frame.header.run = context_.run;
    beacon.self.name = context_.options.name;
    beacon.self.endpoint = sender_.own_endpoint();
    beacon.self.role = context_.options.member.role;
    write_standing(beacon.standing);
    beacon.key = transport_.key();
    beacon.also_at = context_.options.member.also_advertise;
    transport_.announce(wire::encode(frame));
}

/// Returns which of the beacon's endpoints to dial. Any of the sender's networks may be down, so
/// this picks the endpoint that was dialled least recently. If the sender already replies to
/// Hellos, returns its first endpoint: the transport learns the other endpoints over the existing
/// connection.
const std::string& PeerDiscovery::endpoint_to_dial(MemberId id, const wire::Beacon& beacon) {
    const Peer* peer = peers_.find(id);
    if (peer != nullptr && answers(context_, peers_, *peer)) return beacon.self.endpoint;
    const auto dialled_at = [this](const std::string& endpoint) {
        const HelloTarget* greeting = peers_.find_greeting(endpoint);
        if (greeting == nullptr) return base::long_ago;
        // Prefer endpoints that are known only from beacons (`hinted`). Any other endpoint ranks
        // last, because send_hellos() already dials it.
        return greeting->hinted ? greeting->sent_at : base::never;
    };
    const std::string* oldest = &beacon.self.endpoint;
    for (const std::string& endpoint : beacon.also_at) {
        if (dialled_at(endpoint) < dialled_at(*oldest)) oldest = &endpoint;
    }
    return *oldest;
}

void PeerDiscovery::heard_beacon(const wire::Header& from, const wire::Beacon& beacon) {
    dial_deferred_beacon();  // If a dial is allowed again, the deferred beacon has priority.
    const bool stranger = context_.is_leaderless()
                              ? !group_.has(from.sender)
                              : !reaches_leader() ||
                                    beacon.standing.incarnation != group_.incarnation() ||
                                    from.sender == context_.self;
    // Beacons are unauthenticated. To limit abuse, each beacon causes at most one dial, and each
    // endpoint is dialled at most once in two heartbeats.
    if (!stranger && !reports_new_endpoint(from, beacon.self)) return;
    if (!transport_.lets_in(beacon.key)) return;
    if (stranger && uses_hubs(context_) && !reaches_leader() &&
        !reports_new_endpoint(from, beacon.self) &&
        !is_worth_contacting(context_, peers_, from.sender, beacon))
        return;
    const std::string& endpoint = endpoint_to_dial(from.sender, beacon);
    HelloTarget& greeting = peers_.greet_hinted(endpoint, context_.now());
    const Nanos pause = 2 * context_.timing().heartbeat;
    if (!greeting.hinted || context_.now() < greeting.sent_at + pause) return;
    // In a large group, dial at most once per heartbeat. Contact lists supply the remaining peers.
    const bool many = in_a_crowd(context_, peers_) || uses_hubs(context_);
    if (many && context_.now() < next_dial_at()) {
        if (uses_hubs(context_) && !group_.raft &&
            (!deferred_beacon_ || from.sender < deferred_beacon_->first.sender))
            deferred_beacon_.emplace(from, beacon);
        return;
    }
    knocked_at_ = context_.now();
    const wire::Frame knock = sender_.frame_to({}, hello_for(greeting));
    transport_.knock(endpoint, beacon.key, wire::encode(knock));
}

void PeerDiscovery::dial_deferred_beacon() {
    if (!deferred_beacon_ || context_.now() < next_dial_at()) return;
    const auto [from, beacon] = std::move(*deferred_beacon_);
    deferred_beacon_.reset();
    heard_beacon(from, beacon);
}

}  // namespace quorate::group
