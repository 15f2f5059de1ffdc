#include "group/membership/hubs.h"

#include "group/membership/discovery_rules.h"

namespace quorate::group {

namespace {

/// The number of hubs that hub_contacts() returns. It is small so that the hubs rarely change
/// during startup. Whenever a starting member has a smaller id than a hub, it replaces that hub,
/// and all members must open a new connection.
constexpr std::size_t hubs_in_discovery = 2;

/// Returns a sort key for a peer's evidence that the group already exists. The higher the key, the
/// more harm a founding would do by overlooking the peer. From highest to lowest, the peer has a
/// lease, has a quorum, has state to carry over, stores data, or is merely in an incarnation.
auto importance_of(const wire::Standing& standing, Role role) {
    const bool has_data =
        standing.incarnation && !standing.unused && !standing.empty && role != Role::observer;
    return std::tuple(standing.lease, standing.quorum, standing.inheritance, has_data,
                      static_cast<bool>(standing.incarnation));
}

}  // namespace

Hubs hubs_of(const std::vector<MemberRecord>& roster) {
    Hubs hubs;
    for (const MemberRecord& member : roster) {
        MemberId id = member.role == Role::member ? member.id : MemberId{};
        for (MemberId& hub : hubs) {
            if (id && (!hub || id < hub)) std::swap(id, hub);
        }
    }
    return hubs;
}

void prolong_use_of_hubs(const Context& context, Peers& peers, bool has_committed) {
    const GroupSpec& spec = context.options.spec;
    const Nanos usual = std::chrono::seconds(3) + 4 * context.timing().election_max;
    // Stop using hubs before refound_after expires. To found the group again at that time, this
    // member must already be in contact with all members.
    const Nanos limit = spec.refound_after.value_or(base::never) / 4 * 3;
    // Until the first commit, a large group keeps using hubs for longer. A slow startup is probably
    // due to overload, which all-to-all connections would worsen.
    peers.uses_hubs_until =
        context.now() + std::min(usual, limit) * (has_committed ? 1 : 1 + spec.size / 64);
}

int polling_divisor(const Context& context, const Peers& peers, MemberId id) {
    // Keep the normal Hello interval for all peers in two cases:
    // - This member knows many peers, so greeting_beat() has already lengthened the interval.
    // - The group is small enough that the known peers might found it. A longer interval would
    //   delay the founding, because only peers that replied recently count as founders.
    if (in_a_crowd(context, peers) || context.options.spec.founders() <= 2 * context.options.crowd)
        return 1;
    const std::vector<wire::Contact> first = hub_contacts(context, peers);
    const Peer* peer = peers.find(id);
    return first.empty() || id <= first.front().id ||
                   (peer != nullptr && peer->standing.incarnation)
               ? 1
               : 6;
}

std::vector<wire::Contact> hub_contacts(const Context& context, const Peers& peers) {
    std::vector<wire::Contact> contacts;
    std::optional<wire::Contact> holder;
    decltype(importance_of({}, {})) highest{};
    for (const auto& [id, peer] : peers.all()) {
        if (!answers(context, peers, peer)) continue;
        if (contacts.size() < hubs_in_discovery && peer.intro.role == Role::member &&
            may_found(context, peers, peer))
            contacts.push_back({id, peer.address.endpoint, peer.key});
        if (importance_of(peer.standing, peer.intro.role) <= highest) continue;
        highest = importance_of(peer.standing, peer.intro.role);
        holder = {id, peer.address.endpoint, peer.key};
    }
    if (holder) contacts.push_back(*holder);
    return contacts;
}

bool is_worth_contacting(const Context& context, const Peers& peers, MemberId id,
                         const wire::Beacon& beacon) {
    bool is_smallest = beacon.self.role == Role::member && !beacon.standing.only_joins &&
                       (id < context.self || context.options.member.role != Role::member);
    bool is_most_important =
        importance_of(beacon.standing, beacon.self.role) > importance_of({}, {});
    for (const auto& [other, peer] : peers.all()) {
        if (!answers(context, peers, peer)) continue;
        is_smallest &=
            id < other || peer.intro.role != Role::member || !may_found(context, peers, peer);
        is_most_important &= importance_of(beacon.standing, beacon.self.role) >
                                 importance_of(peer.standing, peer.intro.role) ||
                             beacon.standing.incarnation != peer.standing.incarnation;
    }
    return is_smallest || is_most_important;
}

}  // namespace quorate::group
