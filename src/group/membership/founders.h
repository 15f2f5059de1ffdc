// Determines whether a volatile member without a leader could found a new incarnation with the
// peers that reply to its Hellos (docs/internals/protocol.md, Lost quorum).
#pragma once

#include <algorithm>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"

namespace quorate::group {

struct FounderCount {
    std::size_t members = 0;
    std::size_t witnesses = 0;

    void add(Role role) { ++(role == Role::witness ? witnesses : members); }
    /// Returns the number of possible founders. At most half of the founders may be witnesses.
    std::size_t usable() const { return members + std::min(witnesses, members); }
};

struct Founders {
    /// True if both conditions for founding the group again hold:
    /// - There are enough potential founders: this member and the peers that have no leader.
    /// - There is evidence that a member has died or started. Silence is not evidence, because a
    ///   partition could cause it.
    bool suffice = false;
    /// True if the potential founders make up the whole group, so that no absent voter can return.
    bool are_all = false;
    /// True if the peers in no incarnation could found one without this member.
    bool outsiders_suffice = false;
    /// True if this member reaches a quorum of its incarnation, which may still elect a leader.
    bool include_quorum = false;
    /// True if a voter does not reply to this member, but has recently replied to a peer that is in
    /// no incarnation. That voter is alive, so it may soon reconnect to this member too.
    bool voter_is_returning = false;
    /// The latest start time among the potential founders, or long_ago if none reports an uptime.
    Nanos latest_start = base::long_ago;
    MemberId newest = {};  ///< The peer that started at `latest_start`, if any.
};

/// Returns whether a quorum of this member's incarnation replies to its Hellos.
bool reaches_quorum(const Context& context, const GroupState& group, const Peers& peers);
/// Determines from the latest HelloReplies which peers could found a new incarnation with this
/// member. This member must be in an incarnation.
Founders find_founders(const Context& context, const GroupState& group, const Peers& peers,
                       Nanos leader_heard_at);

}  // namespace quorate::group
