// Starts the child processes of `quorate run`, which are new instances of the same executable: the
// guard (guard.h) and the monitor (monitor.h).
#pragma once

#include "apps/run/guard_channel.h"

namespace quorate::apps {

enum class Child : std::uint8_t { guard, monitor };

/// Internal options. `quorate run --guard DESCRIPTOR` runs the guard, where DESCRIPTOR is its
/// socket to the member. `--monitor` does the same for the monitor.
inline constexpr const char* guard_option = "--guard";
inline constexpr const char* monitor_option = "--monitor";

struct StartedChild {
    pid_t pid = 0;
    GuardChannel line;
};

/// Starts a child process and sends it `plan`. Called by the member. If `quiet` is true, the
/// child's standard output is redirected to standard error. Throws std::system_error.
StartedChild start_child(Child child, const ProgramPlan& plan, bool quiet);

/// Runs only the plan's --on-standby, under a guard, and waits for it. Throws std::system_error.
void clean_up(ProgramPlan plan);

/// The main function of a child process. Returns the exit status.
int child_main(Child child, GuardChannel line);

}  // namespace quorate::apps
