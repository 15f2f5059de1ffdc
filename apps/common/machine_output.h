// Formats a group's state machines for `quorate status`, `quorate inspect` and `quorate page`.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "quorate/machine_status.h"

namespace quorate::apps {

nlohmann::ordered_json describe_machines(const std::vector<MachineStatus>& machines);
/// Returns the state machine's name and the sizes of its stored snapshot and commands, as one line
/// without a newline.
std::string readable_machine(const MachineStatus& machine);
/// Returns the replica's name and condition, without a newline.
std::string readable_replica(const ReplicaStatus& replica);

}  // namespace quorate::apps
