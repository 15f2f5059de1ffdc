// Clean leaves cost a volatile group no data (docs/internals/protocol.md, Inheritance).
//
// Where they have cost it its quorum, each member that stays is an *heir*. It keeps the
// incarnation, and the registry can be read there, until enough members are back to found the next
// one. The heir with the longest log founds that, with the registry in its first state.
#pragma once

#include <optional>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"

namespace quorate::group {

/// What this member has to pass on, should it have no quorum. Nothing: it is no heir.
std::optional<wire::LogEnd> claim_of_heir(const Context& context, const GroupState& group,
                                          const Peers& peers);

/// Inside only: what it takes along when it gives its incarnation up.
std::optional<Inheritance> inherit(const Context& context, const GroupState& group,
                                   const Peers& peers);

/// Whether that member has more right to found than this one, which is outside.
bool is_better_heir(const Context& context, const GroupState& group, MemberId id, const Peer& peer);

/// How many others would found with an heir: they are outside, or heirs themselves.
std::size_t count_founders(const Context& context, const Peers& peers);

}  // namespace quorate::group
