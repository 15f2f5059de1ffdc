// Preserves a volatile group's registry across clean leaves (docs/internals/protocol.md,
// Inheritance).
//
// If clean leaves cost the group its quorum, each surviving replica becomes an "heir". An heir
// stays in the incarnation, where the registry remains readable, until enough members are available
// to found the next incarnation. The heir with the most up-to-date log founds it, and puts the
// registry in the initial snapshot.
#pragma once

#include <optional>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"

namespace quorate::group {

/// Returns how up to date the registry is that this member would carry over to the next
/// incarnation: the epoch, last term and last index of the log that it comes from. Returns nullopt
/// if this member has no registry to carry over.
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

/// Returns the number of peers that could found the next incarnation with this member: those that
/// are in no incarnation, or that also wait to carry over a registry.
std::size_t count_founders(const Context& context, const Peers& peers);

}  // namespace quorate::group
