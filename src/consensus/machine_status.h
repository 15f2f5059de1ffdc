// Builds a MachineStatus for each user state machine, for monitoring.
#pragma once

#include <functional>
#include <vector>

#include "consensus/state_machine.h"
#include "quorate/machine_status.h"

namespace quorate::consensus {

/// Writes the status of each user state machine into `machines`, reusing the elements so that
/// repeated calls do not allocate. A disconnected replica's ReplicaNote in `state` may be stale, so
/// a replica counts as current only if `is_connected` is true for its member.
void describe_machines(const StateMachine& state, std::vector<MachineStatus>& machines,
                       const std::function<bool(MemberId)>& is_connected);

}  // namespace quorate::consensus
