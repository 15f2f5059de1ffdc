// Describes the user state machines of a replicated state for monitoring.
#pragma once

#include <vector>

#include "consensus/state_machine.h"
#include "quorate/machine_status.h"

namespace quorate::consensus {

/// Overwrites `machines` in place, so that repeated calls do not allocate.
void describe_machines(const StateMachine& state, std::vector<MachineStatus>& machines);

}  // namespace quorate::consensus
