// Finds and chooses the leader of a group in a simulated cluster.
#pragma once

#include <string>

#include "testing/simulation.h"

namespace quorate::kit {

/// Returns `group`, or the cluster's only group if `group` is empty. Fails if there is no such
/// group.
std::string resolve_group(Simulation& simulation, const std::string& group);
/// Returns the member that holds the lease of `group`, or null if there is none.
Worker* find_lease_holder(Simulation& simulation, const std::string& group);
/// Implements Cluster::run_until_leader().
Worker& run_until_leader(Simulation& simulation, const std::string& group, Nanos limit);
/// Implements Cluster::elect().
void elect(Simulation& simulation, Host& host, const std::string& group);

}  // namespace quorate::kit
