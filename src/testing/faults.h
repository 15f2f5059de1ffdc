// Injects network faults into a simulated cluster.
#pragma once

#include <vector>

#include "testing/simulation.h"

namespace quorate::kit {

/// The blocked links between two sets of hosts.
struct Partition {
    std::vector<Host*> senders;
    std::vector<Host*> receivers;
    bool both_ways = true;

    /// Returns the partition between `host` and all other hosts.
    static Partition around(Simulation& simulation, Host& host);
    /// Partitions may overlap: a link is open again when all that block it have ended.
    void begin(Simulation& simulation) const;
    void end(Simulation& simulation) const;
};

void set_network(Simulation& simulation, const testing::NetworkConditions& conditions);

}  // namespace quorate::kit
