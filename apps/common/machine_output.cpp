#include "apps/common/machine_output.h"

#include <algorithm>
#include <utility>

namespace quorate::apps {

nlohmann::ordered_json describe_machines(const std::vector<MachineStatus>& machines) {
    auto all = nlohmann::ordered_json::array();
    for (const MachineStatus& machine : machines) {
        auto replicas = nlohmann::ordered_json::array();
        for (const ReplicaStatus& replica : machine.replicas) {
            replicas.push_back({{"id", replica.id.hex()},
                                {"name", replica.name},
                                {"version", replica.version},
                                {"current", replica.current},
                                {"lag_bytes", replica.lag_bytes},
                                {"problem", nullptr}});
            if (!replica.problem.empty()) replicas.back()["problem"] = replica.problem;
        }
        all.push_back({{"name", machine.name},
                       {"snapshot_bytes", machine.snapshot_bytes},
                       {"command_bytes", machine.command_bytes},
                       {"command_limit_bytes", machine.command_limit_bytes},
                       {"common_version", machine.common_version},
                       {"replicas", std::move(replicas)}});
    }
    return all;
}

std::string readable_machine(const MachineStatus& machine) {
    const std::string text = machine.name + ": snapshot " + std::to_string(machine.snapshot_bytes) +
                             " bytes, commands " + std::to_string(machine.command_bytes) + " bytes";
    if (machine.common_version != 0)
        return text + ", common version " + std::to_string(machine.common_version);
    const bool has_versions = std::ranges::any_of(
        machine.replicas, [](const ReplicaStatus& replica) { return replica.version != 0; });
    return has_versions ? text + ", common version 0 or unknown" : text;
}

std::string readable_replica(const ReplicaStatus& replica) {
    std::string text = replica.name + (replica.current ? ": current" : ": not current");
    if (replica.version != 0) text += ", version " + std::to_string(replica.version);
    if (replica.lag_bytes != 0) text += ", " + std::to_string(replica.lag_bytes) + " bytes behind";
    return replica.problem.empty() ? text : text + ", " + replica.problem;
}

}  // namespace quorate::apps
