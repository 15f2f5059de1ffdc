#include "group/membership/hubs.h"

#include "group/membership/discovery_rules.h"

namespace quorate::group {

namespace {

/// While members are starting, each new smallest id displaces a hub and causes N more connections.
constexpr std::size_t hubs_in_discovery = 2;

/// Orders peers by how much a founder must know of them.
auto importance_of(const wire::Standing& standing) {
    return std::tuple(standing.lease, standing.quorum, standing.inheritance,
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

void prolong_use_of_hubs(Context& context) {
    // The members must know each other by the time that they may found the group again.
    const Nanos limit = context.options.spec.refound_after.value_or(base::never) / 4 * 3;
    context.uses_hubs_until =
        context.now() +
        std::min<Nanos>(limit, std::chrono::seconds(3) + 4 * context.timing().election_max);
}

std::vector<wire::Contact> hub_contacts(const Context& context, const Peers& peers) {
    std::vector<wire::Contact> contacts;
    std::optional<wire::Contact> holder;
    auto highest = importance_of({});
    for (const auto& [id, peer] : peers.all()) {
        if (!answers(context, peers, peer)) continue;
        if (contacts.size() < hubs_in_discovery && peer.intro.role == Role::member &&
            may_found(context, peers, peer))
            contacts.push_back({id, peer.intro.endpoint, peer.key});
        if (importance_of(peer.standing) <= highest) continue;
        highest = importance_of(peer.standing);
        holder = {id, peer.intro.endpoint, peer.key};
    }
    if (holder) contacts.push_back(*holder);
    return contacts;
}

bool is_worth_contacting(const Context& context, const Peers& peers, MemberId id,
                         const wire::Beacon& beacon) {
    bool is_smallest = beacon.self.role == Role::member && !beacon.standing.only_joins &&
                       (id < context.self || context.options.member.role != Role::member);
    bool is_most_important = importance_of(beacon.standing) > importance_of({});
    for (const auto& [other, peer] : peers.all()) {
        if (!answers(context, peers, peer)) continue;
        is_smallest &=
            id < other || peer.intro.role != Role::member || !may_found(context, peers, peer);
        is_most_important &= importance_of(beacon.standing) > importance_of(peer.standing) ||
                             beacon.standing.incarnation != peer.standing.incarnation;
    }
    return is_smallest || is_most_important;
}

}  // namespace quorate::group
