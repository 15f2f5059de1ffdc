// The guard process of `quorate run`. It activates the program when the member process orders it
// to. The member reports each lease renewal, and the guard stops the program (or returns a --warm
// program to standby) before the last reported lease expires, even if the member has hung or died.
#pragma once

#include "apps/run/guard_channel.h"

namespace quorate::apps {

/// Runs the guard until the member orders it to exit or closes `line`. Throws std::system_error.
void run_guard(GuardChannel line, ProgramPlan plan);

}  // namespace quorate::apps
