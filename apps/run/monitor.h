// The monitor process of `quorate run`. It runs --health-check periodically, and the redundancy
// hooks on request. These commands get their own process, because starting them from the member or
// the guard could delay a lease renewal or a deadline. Each run of --fence has a separate monitor.
#pragma once

#include <optional>
#include <string>

#include "apps/run/guard_channel.h"
#include "standby/program_status.h"

namespace quorate::apps {

/// Orders the monitor to run --on-redundancy-restored if `redundancy` is good, and otherwise
/// --on-redundancy-lost.
struct MonitorOrder {
    standby::Redundancy redundancy = standby::Redundancy::good;
    std::array<char, 128> problem = {};
};

/// Returns true if `plan` has a command for the monitor.
bool needs_monitor(const ProgramPlan& plan);

/// Runs the monitor until the member closes `line`. Sends the GuardReports `health` and `trouble`.
/// If ProgramPlan::silent_peer is set, calls run_fence() instead. Throws std::system_error.
void run_monitor(GuardChannel line, ProgramPlan plan);

}  // namespace quorate::apps
