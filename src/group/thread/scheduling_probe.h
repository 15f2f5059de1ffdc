// Probes whether scheduling calls are permitted, without risking the process.
//
// Each thread of libzmq's starts with pthread_getschedparam() and pthread_setschedparam(), and
// asserts that both succeed.
#pragma once

#include <optional>

namespace quorate::group {

/// Returns false if a seccomp filter ends the process at this system call, as systemd's
/// SystemCallFilter=~@resources does, and nullopt if that cannot be determined. The call must fail
/// harmlessly when all its arguments are zero. Under a filter it blocks for about a millisecond.
std::optional<bool> survives_system_call(long number);

/// Returns whether a thread that the calling thread starts can set the scheduling policy that it
/// inherits. Switches the calling thread to SCHED_OTHER if that makes it possible. Survives a
/// seccomp filter that kills on sched_setscheduler(2). The caller must block the host's signals.
bool make_scheduling_reapplicable();

}  // namespace quorate::group
