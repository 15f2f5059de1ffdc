// The guard process of `quorate run`. It activates the program when the member process orders it
// to. The member reports each lease renewal, and the guard stops the program (or returns a --warm
// program to standby) before the last reported lease expires, even if the member has hung or died.
#pragma once

#include "apps/run/guard_channel.h"

namespace quorate::apps {

/// An internal option. `quorate run --guard DESCRIPTOR` runs the guard, where DESCRIPTOR is its
/// socket to the member.
inline constexpr const char* guard_option = "--guard";

struct StartedGuard {
    pid_t pid = 0;
    GuardChannel line;
};

/// Starts a guard process and sends it `plan`. Called by the member. If `quiet` is true, the
/// program's standard output is redirected to standard error. Throws std::system_error.
StartedGuard start_guard(const ProgramPlan& plan, bool quiet);

/// Runs only the plan's --on-standby, under a guard, and waits for it. Throws std::system_error.
void clean_up(ProgramPlan plan);

/// The main function of the guard process. Returns the exit status.
int guard_main(GuardChannel line);

}  // namespace quorate::apps
