// network: measures a group under packet loss, blackouts, LAN failures and slow links. The baseline
// is a second group with the same load and no fault, which runs at the same time.
#pragma once

#include "bench/bench.h"

namespace quorate::bench {

struct NetworkOptions {
    std::vector<std::string> faults = {};    ///< fault names; if empty, the default faults are run
    std::vector<bool> keys = {false, true};  ///< encryption off or on: one run per fault and value
    bool tcp_only = false;                   ///< blocks UDP in both groups
    std::chrono::seconds length{20};         ///< duration of each run
};

/// Runs the benchmark and reports one result per run. Throws std::invalid_argument for an unknown
/// fault, before it measures anything.
void measure_network(const Profile& profile, const NetworkOptions& options, const Report& report);

}  // namespace quorate::bench
