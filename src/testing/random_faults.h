// Injects a random schedule of all kinds of faults into a simulated cluster.
#pragma once

#include "testing/simulation.h"

namespace quorate::kit {

/// Implements Cluster::run_with_faults().
void run_with_faults(Simulation& simulation, Nanos time, Simulation::Condition invariant,
                     const testing::FaultOptions& options);

}  // namespace quorate::kit
