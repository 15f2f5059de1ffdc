#include "group/membership/peer_discovery.h"

#include <algorithm>

#include "consensus/epochs.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/hubs.h"
#include "group/reconfiguration/retiming_tracker.h"

namespace quorate::group {

void PeerDiscovery::announce_move() {
    context_.log_info("endpoint changed from " + announced_endpoint_ + " to " +
                      sender_.own_endpoint() + " because the host's addresses changed");
    announced_endpoint_ = sender_.own_endpoint();
    context_.membership_changed();
    announce_at_ = context_.now();
    peers_.rediscover(context_.now());
    for (const MemberRecord& member : group_.roster()) {
        if (member.id != context_.self)
            peers_.request_reply(sender_.endpoint_of(member.id), context_.now());
    }
}

void PeerDiscovery::introduce(const wire::Header& from, const wire::Introduction& self) {
    const Peer& peer = peers_.introduce(from.sender, self, context_.now());
    transport_.learn_key(self.endpoint, peer.key);
    const bool is_outdated = peer.address.version == Address::outdated;
    const bool differs = peer.address.endpoint != self.endpoint;
    // The frame may be stale or forged, and must not divert the frames of a member. Only a member
    // that has restarted since its Join has no endpoint yet to protect.
    const MemberRecord* record = group_.find(from.sender);
    const bool is_new_run = is_outdated && from.run == peers_.run_of(from.sender) &&
                            (record == nullptr || sender_.has_started_since(*record));
    if (differs && group_.counts(from.sender) && !is_new_run) return verify(self.endpoint);
    if (differs || is_outdated) peers_.locate(from.sender, self.endpoint, context_.now());
}

void PeerDiscovery::meet(const MemberRecord& member) {
    const Peer& peer = peers_.introduce(
        member.id, {member.name, member.endpoint, member.role, member.level}, context_.now());
    peers_.keep(member.id, true);
    const bool is_outdated = peer.address.version == Address::outdated;
    if (peer.address.endpoint == member.endpoint && (!is_outdated || peer.is_dead())) return;
    // A newcomer passes through old rosters, which only suggest where to ask. Afterwards, a record
    // is recent evidence, because the leader has verified its endpoint.
    if (!context_.life.is_joined() && !is_outdated && answers(context_, peers_, peer))
        return verify(member.endpoint);
    failure_detector_.locate(member.id, member.endpoint, context_.now());
}

void PeerDiscovery::locate(MemberId id, const wire::HelloReply& reply) {
    const auto* asked = peers_.find_target(reply.nonce);
    if (asked == nullptr) return;
    const std::string& endpoint = reply.self.endpoint;
    const std::string& known = sender_.endpoint_of(id);
    const std::string former = known != endpoint ? known : std::string();
    // A reply proves ownership of an endpoint only if the Hello went there.
    if (asked->first == endpoint) {
        const Nanos version = asked->second.asked_at(reply.nonce);
        mark_predecessors_dead(id, endpoint, version);
        failure_detector_.locate(id, endpoint, version);
    }
    if (former.empty()) return;
    if (sender_.endpoint_of(id) != endpoint) return verify(endpoint);
    context_.log_info("member " + sender_.name_of(id) + " moved from " + former + " to " +
                      endpoint);
    peers_.vacate(former, id);
    context_.membership_changed();
}

void PeerDiscovery::withhold_vote(const wire::HelloReply& reply, Nanos duration) {
    group_.raft->withhold(context_.time.raw + duration);
    if (const auto* asked = peers_.find_target(reply.nonce))
        peers_.request_within(asked->first, context_.timing().election_min / 2);
}

void PeerDiscovery::greeted(const wire::Header& from, const wire::Hello& hello) {
    // If a newly started peer appears while this member has no quorum, close the link to its
    // endpoint and reply on a new one. The peer's host may have rebooted, leaving the old link
    // stuck in a retransmission or dial timeout. The reply is urgent: restarted members wait only
    // election_max before they found the group without this member's state.
    const Peer* peer = peers_.find(from.sender);
    const bool is_new = peer == nullptr || peer->address.endpoint.empty();
    if (is_new && !from.incarnation && group_.raft && !watch_.has_quorum()) {
        transport_.close(hello.self.endpoint);
    }
    introduce(from, hello.self);
    send_reply(from, hello, is_new);
    hellos_.on_hello(from.sender, hello.self.endpoint);
    learn_contacts(hello.contacts);
}

Nanos PeerDiscovery::asked_at(const wire::HelloReply& reply) {
    const auto* asked = peers_.find_target(reply.nonce);
    return asked == nullptr ? base::long_ago : asked->second.asked_at(reply.nonce);
}

/// Handles a reply that `now_there` sent from `endpoint`. Only one process can listen there, so
/// every other member that was known at `endpoint` before `asked_at`, the Hello's send time, is
/// declared dead. The exception is a peer that may have restarted elsewhere, if `now_there` is in
/// the roster too: the two hosts may just have received other addresses.
void PeerDiscovery::mark_predecessors_dead(MemberId now_there, const std::string& endpoint,
                                           Nanos asked_at) {
    std::vector<MemberId> gone;
    for (const auto& [id, peer] : peers_.all()) {
        const Address& address = peer.address;
        if (id == now_there || address.endpoint != endpoint || peer.is_dead()) continue;
        if (address.is_known_before(asked_at) ||
            (address.version == Address::outdated && !group_.has(now_there)))
            gone.push_back(id);
    }
    for (const MemberId& id : gone) {
        failure_detector_.declare_dead(id, "another member answers at its endpoint");
    }
}

const Peer* PeerDiscovery::answered(const wire::Header& from, const wire::HelloReply& reply) {
    auto* const asked = peers_.find_target(reply.nonce);
    if (asked == nullptr) {
        ++context_.drops[DropCause::stale];
        hellos_.on_late_reply(from.sender, reply.self.endpoint);
        return nullptr;
    }
    const std::string endpoint = asked->first;
    HelloTarget* const target = &asked->second;
    if (!target->answered && context_.logs(LogModule::discovery, LogLevel::debug)) {
        context_.log(LogModule::discovery, LogLevel::debug,
                     "discovered peer " + reply.self.name + " at " + endpoint);
    }
    // While new peers keep appearing, or a peer has a quorum, the group's startup is making
    // progress. So postpone the fallback from the hubs to contacting all members.
    const bool is_growing = (!target->answered || reply.standing.quorum) &&
                            !context_.life.was_in_incarnation() && uses_hubs(context_, peers_);
    if (is_growing) prolong_use_of_hubs(context_, peers_, false);
    hellos_.on_reply(from.sender, *target, reply.nonce);
    introduce(from, reply.self);
    peers_.add_target(reply.self.endpoint, context_.now());
    sizes_.consider_former(from.sender, reply);
    // Another observer does not know the group's durability until it has joined.
    const bool knows_durability = reply.self.role != Role::observer || reply.standing.incarnation;
    if (!group_.raft && !joining_.is_under_way() && knows_durability)
        context_.adopt_durability(reply.spec.durable);
    const GroupSpec& ours = context_.options.spec;
    const GroupSpec theirs = spec_once_retimed(context_, reply.spec, reply.standing);
    const bool same_but_size = differ_in_size_alone(theirs, ours);
    if (same_but_size && !joining_.is_under_way()) sizes_.consider_greater(reply);
    if (reply.standing.quorum) joining_.note_size(reply, same_but_size);
    const Peer& peer = peers_.answered(from.sender, reply.standing, theirs == ours, same_but_size,
                                       context_.now(), theirs.size, theirs.durable);
    if (!group_.raft) joining_.reached(endpoint);
    // The peer may be a stray with a wrong date. Its epoch must not keep the next founding from
    // taking today's date, which the group's earlier tokens may be close to.
    const std::uint64_t epoch = std::max(reply.standing.epoch, reply.standing.token_epoch);
    const std::uint64_t today = consensus::epoch_after(0, context_.clock.realtime());
    if (epoch >= today || consensus::covering_epoch(epoch, today) == today)
        hold_off_.heard_of(epoch);
    learn_contacts(reply.contacts);
    // Record the peers in `reply.contacts` as alive. That is valid only if the sender is in no
    // incarnation, because it then lists only the peers that reply to its Hellos.
    if (!reply.standing.incarnation) {
        for (const wire::Contact& contact : reply.contacts)
            peers_.heard_indirectly(contact.id, context_.now());
    }
    return &peer;
}

/// Decides which of two members with conflicting specs yields, that is, leaves. This member never
/// yields if neither spec is leaderless, if it has ever been in an incarnation, or if it is already
/// leaving. Otherwise the first matching rule applies:
/// 1. If the peer is alone, it may be a stray process. This member then stays if its own
///    leaderless group has size 1 or has ever had another member. It also stays during its first
///    peer_timeout, because its own group may need that long to reconnect to it.
/// 2. This member yields if the peer is in an incarnation that has a quorum.
/// 3. This member stays if it is in a leaderless group with other members.
/// 4. This member yields if the peer is in a leaderless group with other members.
/// 5. If only one of the two has a leaderless spec, that member yields.
/// 6. If both specs are leaderless, the member with the greater id yields.
bool PeerDiscovery::gives_way(MemberId id, const Peer& peer, const GroupSpec& theirs) const {
    const bool ours = context_.is_leaderless();
    const bool other = theirs.kind == Kind::membership;
    if ((!ours && !other) || context_.life.was_in_incarnation() || context_.life.is_leaving() ||
        peer.same_spec)
        return false;
    const bool is_alone = peer.standing.quorum ? theirs.size == 1 : !peer.standing.company;
    const bool has_worked =
        had_company_ || group_.members_met.size() > 1 || (ours && context_.options.spec.size == 1);
    const bool is_new = context_.now() - context_.timing().peer_timeout < started_at_;
    if (is_alone && (has_worked || is_new)) return false;
    if (peer.standing.quorum) return true;
    if (group_.members_met.size() > 1) return false;
    if (peer.standing.company) return true;
    return ours == other ? id < context_.self : ours;
}

void PeerDiscovery::found_several(const io::SeveralAddresses& seed) {
    const HelloTarget* target = peers_.find_target(seed.endpoint);
    if (hellos_.reaches_leader() || target == nullptr || !target->seed) return;
    for (const std::string& endpoint : seed.each) peers_.add_target(endpoint, context_.now());
}

void PeerDiscovery::learn_contacts(const std::vector<wire::Contact>& contacts) {
    if (hellos_.reaches_leader()) return;
    for (const wire::Contact& contact : contacts) {
        // A dead peer may live at another endpoint, unless it is volatile and has sent a Farewell.
        const Peer* peer = peers_.find(contact.id);
        const bool is_gone = peer != nullptr && peer->is_dead() &&
                             (contact.endpoint == peer->address.endpoint ||
                              (peer->sent_farewell && !context_.options.spec.durable));
        if (contact.id == context_.self || is_gone) continue;
        transport_.learn_key(contact.endpoint, contact.key);
        HelloTarget& target = peers_.add_target(contact.endpoint, context_.now());
        if (!target.owner) target.owner = contact.id;
        // Periodic Hellos skip an endpoint whose recorded owner is alive, even if it has moved.
        if (context_.is_leaderless() && !group_.has(contact.id))
            peers_.request_within(contact.endpoint, target.interval);
    }
}

}  // namespace quorate::group
