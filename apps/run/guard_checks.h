// Checks which guarantees the guard can enforce on this host. Used by `quorate doctor` and at the
// start of `quorate run`.
#pragma once

#include <vector>

#include "apps/run/kill_timer.h"
#include "quorate/doctor.h"

namespace quorate::apps {

/// Returns the diagnostic finding named `guard`. It reports whether the program is killed before
/// the lease expires even if it busy-polls at a real-time priority. Both priority arguments are
/// real-time priorities, or 0 for none.
Finding examine_deadline(int guard_priority, int program_priority, const KillTimer& timer);

/// Returns the findings `guard` and `tcp_reset` for a `quorate run` that has this process's
/// privileges, limits and priority.
std::vector<Finding> examine_guard();

}  // namespace quorate::apps
