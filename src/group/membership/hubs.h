// Avoids all-to-all connections while a large group has no leader, so that the number of
// connections grows only linearly with the group's size (docs/decisions/network.md).
//
// The *hubs* are the full members with the smallest ids. They are the first to propose a founding
// or to start an election, so it is enough that each member contacts its seeds and the hubs. If
// that yields no leader, or if members have restarted or moved, all members contact each other, as
// in a small group.
#pragma once

#include <array>
#include <vector>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"
#include "wire/frame.h"

namespace quorate::group {

/// The hubs' ids in ascending order. Unused elements at the end hold the empty id.
using Hubs = std::array<MemberId, raft::first_successors + 1>;

Hubs hubs_of(const std::vector<MemberRecord>& roster);

/// Returns whether this member currently contacts only its seeds and the hubs.
inline bool uses_hubs(const Context& context, const Peers& peers) {
    return context.options.spec.size > context.options.crowd && !context.is_leaderless() &&
           context.now() < peers.uses_hubs_until;
}

/// Extends the period in which uses_hubs() returns true. Call it when the group makes progress.
void prolong_use_of_hubs(const Context& context, Peers& peers, bool has_committed);

/// Returns the factor by which to lengthen the interval between Hellos to `id`; 1 keeps the normal
/// interval. Frequent Hellos to the hub with the smallest id are enough, because its replies
/// announce any new hub and the founding of the group. Most other peers can be queried less often.
int polling_divisor(const Context& context, const Peers& peers, MemberId id);

/// Returns the contacts that a peer needs to join or found the group: the responsive hubs with the
/// smallest ids, followed by the peer (if any) with the best evidence that the group already
/// exists. For example, a peer that reports a quorum ranks above one that only stores the group's
/// data (see importance_of() in hubs.cpp).
std::vector<wire::Contact> hub_contacts(const Context& context, const Peers& peers);

/// Returns whether to dial `id`, the sender of `beacon`. Either of two reasons is enough:
/// - `id` would become the hub with the smallest id.
/// - The beacon shows that the group already exists, and `id` ranks above every responsive peer in
///   its incarnation. The ranking is the same as in hub_contacts().
bool is_worth_contacting(const Context& context, const Peers& peers, MemberId id,
                         const wire::Beacon& beacon);

}  // namespace quorate::group
