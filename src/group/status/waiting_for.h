// Explains what a member without a leader waits for (GroupStatus::waiting_for).
#pragma once

#include <string>

#include "group/membership/joining.h"
#include "group/membership/quorum_watch.h"
#include "group/status/missing_members.h"

namespace quorate::group {

/// Returns what this member waits for, and the operator's next step. Returns an empty string if the
/// member has joined and has a leader and a quorum, or needs none. Reads `silent_peer` and
/// `other_leader` from `status`.
///
/// The text mentions `quorate recover` only if nothing suggests that the group still works.
std::string waiting_for(const Context& context, const GroupState& group, const Peers& peers,
                        const QuorumWatch& watch, const Joining& joining,
                        const MissingMembers& missing, const GroupStatus& status);

}  // namespace quorate::group
