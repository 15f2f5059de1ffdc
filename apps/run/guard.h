// The guard's process: it starts the program when the member says so, and ends it before the last
// lease that it has heard of does. It needs no word from the member for that.
#pragma once

#include "apps/run/guard_line.h"

namespace quorate::apps {

/// Not for people: `quorate run --guard DESCRIPTOR` is the guard of whoever has the other end.
inline constexpr const char* guard_option = "--guard";

struct StartedGuard {
    pid_t pid = 0;
    GuardLine line;
};

/// The member's side: starts a guard, and gives it the plan. `quiet`: what the program writes to
/// standard output goes to standard error. Throws std::system_error.
StartedGuard start_guard(const ProgramPlan& plan, bool quiet);

/// Runs only the plan's --on-standby, under a guard, and waits for it. Throws std::system_error.
void clean_up(ProgramPlan plan);

/// The guard's side: all that its process does. Returns the exit code.
int be_guard(GuardLine line);

}  // namespace quorate::apps
