// Checks which guarantees the guard can enforce here, for `quorate doctor` and for the start of
// `quorate run`.
#pragma once

#include <vector>

#include "apps/run/kill_timer.h"
#include "quorate/doctor.h"

namespace quorate::apps {

/// Returns whether the program is killed in time even if it busy-polls at a real-time priority.
/// The priorities are real-time priorities, or 0.
Finding examine_deadline(int guard_priority, int program_priority, const KillTimer& timer);

/// Returns the findings `guard` and `tcp_reset` for a `quorate run` that is started like this
/// process.
std::vector<Finding> examine_guard();

}  // namespace quorate::apps
