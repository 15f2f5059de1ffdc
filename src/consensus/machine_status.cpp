#include "consensus/machine_status.h"

#include <algorithm>

namespace quorate::consensus {

void describe_machines(const StateMachine& state, std::vector<MachineStatus>& machines,
                       const std::function<bool(MemberId)>& is_connected) {
    machines.resize(state.user_machines().all().size());
    auto status = machines.begin();
    for (const UserMachine& machine : state.user_machines().all()) {
        status->name = machine.name();
        status->snapshot_bytes = machine.control->snapshot_report.state_bytes;
        status->command_bytes = machine.commands.size();
        status->command_limit_bytes = machine.command_limit();
        status->common_version =
            std::min(machine.control->common_version(), machine.control->oldest_absent());
        const std::uint64_t end = machine.commands.end();
        std::size_t count = 0;
        for (const ReplicaNote& note : machine.control->notes) {
            const MemberRecord* const member = state.find_member(note.replica);
            if (member == nullptr) continue;
            if (count == status->replicas.size()) status->replicas.emplace_back();
            ReplicaStatus& replica = status->replicas[count++];
            replica.id = note.replica;
            replica.name = member->name;
            replica.version = note.running_version();
            replica.current = note.current && is_connected(note.replica);
            replica.lag_bytes = end - std::min(end, note.cursor.value_or(end));
            // A new replica reports cursor 0. It will restore the snapshot and then apply only the
            // stored commands, so its lag is their size, not the distance from offset 0.
            if (note.cursor == std::uint64_t{0}) replica.lag_bytes = status->command_bytes;
            replica.problem = note.problem;
        }
        status->replicas.resize(count);
        ++status;
    }
}

}  // namespace quorate::consensus
