// The part of PeerDiscovery that sends beacon announcements and dials the peers that they reveal.
#include <algorithm>

#include "group/membership/discovery_rules.h"
#include "group/membership/hubs.h"
#include "group/membership/peer_discovery.h"

namespace quorate::group {

/// Returns the time between beacon announcements. Every member receives each announcement, so the
/// interval grows with the number of members, up to 3 s.
Nanos PeerDiscovery::announcement_interval() const {
    const std::size_t crowd = context_.options.crowd;
    // Unlike peer_count(), targets() includes the endpoints that are known only from beacons.
    const bool hears_few = peers_.targets().size() <= crowd && !uses_hubs(context_, peers_);
    if (!hellos_.is_settled() && hears_few) return 2 * context_.timing().heartbeat;
    const std::size_t peer_count = std::max(peers_.peer_count(), group_.roster().size());
    return std::clamp<Nanos>(HelloScheduler::resting_interval * peer_count / crowd,
                             HelloScheduler::resting_interval,
                             3 * HelloScheduler::resting_interval);
}

void PeerDiscovery::announce() {
    if (context_.now() < announce_at_) return;
    announce_at_ = context_.now() + announcement_interval();
    applications_.refresh();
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
    beacon.self.application = sender_.application;
    beacon.self.is_adopted = context_.options.member.application.empty();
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
        const HelloTarget* target = peers_.find_target(endpoint);
        if (target == nullptr) return base::long_ago;
        // Prefer endpoints that are known only from beacons (`hinted`). Any other endpoint ranks
        // last, because it gets periodic Hellos.
        return target->hinted ? target->sent_at : base::never;
    };
    const std::string* oldest = &beacon.self.endpoint;
    for (const std::string& endpoint : beacon.also_at) {
        if (dialled_at(endpoint) < dialled_at(*oldest)) oldest = &endpoint;
    }
    return *oldest;
}

/// Returns whether a member reports a new endpoint, and is not known to have restarted. The frame
/// may be stale or forged, so the caller must verify the endpoint with a Hello.
bool PeerDiscovery::reports_new_endpoint(const wire::Header& from,
                                         const wire::Introduction& self) const {
    // A member without a data directory does not filter frames by run (FrameSender::run_of()).
    const bool same_run = context_.run == 0 || from.run == sender_.run_of(from.sender);
    if (!same_run || !group_.counts(from.sender)) return false;
    const std::string& known = sender_.endpoint_of(from.sender);
    return !known.empty() && known != self.endpoint;
}

void PeerDiscovery::heard_beacon(const wire::Header& from, const wire::Beacon& beacon) {
    dial_deferred_beacon();  // If a dial is allowed again, the deferred beacon has priority.
    // Both members of a pair may have continued alone, and have since moved or restarted.
    const bool is_other_leader =
        context_.options.spec.pair && group_.leads() && beacon.standing.leader == from.sender;
    const bool stranger = context_.is_leaderless()
                              ? !group_.has(from.sender)
                              : !hellos_.reaches_leader() || is_other_leader ||
                                    beacon.standing.incarnation != group_.incarnation() ||
                                    from.sender == context_.self;
    if (!stranger && !reports_new_endpoint(from, beacon.self)) return;
    if (!transport_.lets_in(beacon.key)) return;
    if (stranger && uses_hubs(context_, peers_) && !hellos_.reaches_leader() &&
        !reports_new_endpoint(from, beacon.self) &&
        !is_worth_contacting(context_, peers_, from.sender, beacon))
        return;
    if (hellos_.dial(endpoint_to_dial(from.sender, beacon), beacon.key)) return;
    if (uses_hubs(context_, peers_) && !group_.raft &&
        (!deferred_beacon_ || from.sender < deferred_beacon_->first.sender))
        deferred_beacon_.emplace(from, beacon);
}

void PeerDiscovery::dial_deferred_beacon() {
    if (!deferred_beacon_ || context_.now() < hellos_.next_dial_at()) return;
    const auto [from, beacon] = std::move(*deferred_beacon_);
    deferred_beacon_.reset();
    heard_beacon(from, beacon);
}

}  // namespace quorate::group
