// Carries a volatile group's registry over to its next incarnation (docs/internals/protocol.md,
// State carry-over). User state machines are treated as part of the registry.
//
// A full member without a quorum offers its registry, and is then called an "heir". The heir with
// the most up-to-date log founds the next incarnation, and puts the registry in the initial
// snapshot. QuorumWatch decides whether and when there is a next incarnation.
#pragma once

#include <optional>

#include "group/membership/quorum_watch.h"

namespace quorate::group {

/// Returns whether there may be state to carry over: a registry that has been written to, a user
/// state machine, or an unapplied application entry. This member must be in an incarnation.
bool holds_state(const GroupState& group);

/// Returns whether so many voters have crashed that the rest cannot form a quorum. A voter that is
/// merely silent, or that left voluntarily, does not count as crashed. This member must be in an
/// incarnation.
bool majority_has_crashed(const GroupState& group, const Peers& peers);

/// Returns whether every voter other than this member has stopped on purpose.
bool other_voters_left_cleanly(const Context& context, const GroupState& group, const Peers& peers);

/// Returns whether the next incarnation should inherit the current incarnation's registry. Returns
/// true if any of these holds:
/// - majority_has_crashed() is false.
/// - keep_state_on_reset is set.
/// - This member has had no quorum for refound_after.
/// - A peer offers to carry over its own copy of the registry, which may be older.
/// This member must be in an incarnation.
bool state_survives(const Context& context, const GroupState& group, const Peers& peers,
                    const QuorumWatch& watch);

/// Returns the version of the registry that this member offers to the next incarnation, or nullopt
/// if it offers none. The version is the epoch, term and index of this member's last log entry. The
/// member with the highest version founds the next incarnation.
std::optional<wire::LogEnd> carry_over_claim(const Context& context, const GroupState& group,
                                             const Peers& peers, const QuorumWatch& watch);

/// Returns the state to carry over when this member abandons its incarnation, or nullopt if there
/// is none. This member must be in an incarnation.
std::optional<CarriedState> inherit(const Context& context, const GroupState& group,
                                    const Peers& peers, const QuorumWatch& watch);

/// Returns whether `peer` should found the next incarnation instead of this member, because it
/// carries over a more up-to-date registry. The smaller id wins a tie. This member must not be in
/// an incarnation.
bool has_better_claim(const Context& context, const GroupState& group, MemberId id,
                      const Peer& peer);

}  // namespace quorate::group
