// The dimension `runs`: while the faults last, components submit bursts of ordered messages,
// commands and registry writes, which the members handle in runs. It uses its own random stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/world/faults.h"
#include "tests/sim/world/replication.h"

namespace quorate::sim {

class Bursts {
public:
    Bursts(World& world, Workload& workload, Replication& replication, Faults& faults,
           std::uint64_t seed)
        : world_(world),
          workload_(workload),
          replication_(replication),
          faults_(faults),
          random_(seed ^ 0xb0257ULL) {}

    /// Schedules all bursts, at random times before Profile::chaos.
    void begin();

private:
    std::vector<std::size_t> draw_sizes();
    void submit(const std::vector<std::size_t>& sizes);
    /// Returns what it has submitted, for the trace.
    std::string submit_messages(Process& process, const std::vector<std::size_t>& sizes);
    io::SendTransaction draw_write(std::size_t bytes);

    World& world_;
    Workload& workload_;
    Replication& replication_;
    Faults& faults_;
    base::Random random_;
};

}  // namespace quorate::sim
