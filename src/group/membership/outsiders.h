// How often members that look for each other say Hello, and so how old an answer may be and still
// say who is there; and who of those is outside, so that an incarnation could be founded with them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "group/core/context.h"
#include "group/core/peers.h"

namespace quorate::group {

/// So many that what one member says must not grow with their number.
inline bool in_a_crowd(const Context& context, const Peers& peers) {
    return peers.company() > context.options.crowd;
}

/// Between two Hellos to the same endpoint, while members look for each other: a heartbeat; in a
/// crowd one for each endpoint, but no longer than half of what it takes to be forgotten.
inline Nanos greeting_beat(const Context& context, const Peers& peers) {
    const Nanos heartbeat = context.timing().heartbeat;
    if (!in_a_crowd(context, peers)) return heartbeat;
    return std::min<Nanos>(heartbeat * peers.company(), context.forgets_after() / 2);
}

/// For so long an answer says how somebody is: the next one is late by then.
inline Nanos fresh_for(const Context& context, const Peers& peers) {
    return greeting_beat(context, peers) + 3 * context.timing().heartbeat;
}

inline bool answers(const Context& context, const Peers& peers, const Peer& peer) {
    return !peer.dead && peer.answered_at + fresh_for(context, peers) >= context.now();
}

/// Returns whether `peer` can take part in a founding, with this member's size or `other_size`.
inline bool may_found(const Context& context, const Peers& peers, const Peer& peer,
                      std::optional<std::uint32_t> other_size = {}) {
    return answers(context, peers, peer) && !peer.standing.only_joins &&
           peer.intro.role != Role::observer &&
           (peer.same_spec || (peer.same_but_size && peer.size == other_size));
}

/// By id, without this member.
inline std::vector<MemberId> visible_outsiders(const Context& context, const Peers& peers) {
    std::vector<MemberId> visible;
    for (const auto& [id, peer] : peers.all()) {
        if (!peer.standing.incarnation && may_found(context, peers, peer)) visible.push_back(id);
    }
    return visible;
}

/// Returns how many peers have not joined an incarnation, or are in an unused one without a quorum.
/// It counts peers that have this member's size, or `size`.
inline std::size_t count_ungrouped(const Context& context, const Peers& peers, std::uint32_t size) {
    const auto& all = peers.all();
    return static_cast<std::size_t>(std::count_if(all.begin(), all.end(), [&](const auto& each) {
        const wire::Standing& standing = each.second.standing;
        const bool nowhere = !standing.incarnation || (standing.unused && !standing.quorum);
        return nowhere && may_found(context, peers, each.second, size);
    }));
}

}  // namespace quorate::group
