// Preserves a volatile group's registry across clean leaves (docs/internals/protocol.md,
// Inheritance). User state machines are treated as part of the registry.
//
// If clean leaves cost the group its quorum, each remaining full member whose registry was ever
// changed becomes an "heir", unless refound_after is disabled. An heir stays in the incarnation,
// where the registry remains readable, until enough members are available to found the next
// incarnation. The heir with the most up-to-date log founds that incarnation, and puts the registry
// in the initial snapshot.
#pragma once

#include <optional>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"

namespace quorate::group {

/// Returns the epoch, last term and last index of the log whose registry this member would carry
/// over to the next incarnation. Heirs compare these to find the most recent registry. Returns
/// nullopt if this member has no registry to carry over.
std::optional<wire::LogEnd> carry_over_claim(const Context& context, const GroupState& group,
                                             const Peers& peers);

/// Returns the state to carry over when this member abandons its incarnation, or nullopt if there
/// is none. This member must be in an incarnation.
std::optional<Inheritance> inherit(const Context& context, const GroupState& group,
                                   const Peers& peers);

/// Returns whether `peer` should found the next incarnation instead of this member, because it
/// carries over a more up-to-date registry. The smaller id wins a tie. This member must not be in
/// an incarnation.
bool has_better_claim(const Context& context, const GroupState& group, MemberId id,
                      const Peer& peer);

/// Returns the number of peers that could found the next incarnation with this member. A peer
/// counts if it is in no incarnation or is also an heir. It must also have replied recently, have
/// the same spec apart from the size, and not be an observer.
std::size_t count_founders(const Context& context, const Peers& peers);

}  // namespace quorate::group
