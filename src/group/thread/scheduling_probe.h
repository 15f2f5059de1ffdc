// Probes whether scheduling calls are permitted, without risking the process.
//
// Each thread of libzmq's starts with pthread_getschedparam() and pthread_setschedparam(), and
// asserts that both succeed.
#pragma once

#include <string>

#include "quorate/result.h"

namespace quorate::group {

/// Returns true if a seccomp filter kills or traps at this system call, as systemd's
/// SystemCallFilter=~@resources does. Returns false if it does not, or if that cannot be
/// determined. The call must fail harmlessly when all its arguments are zero. Under a filter it
/// blocks for about a millisecond.
bool is_fatal_system_call(long number);

/// Ensures that a thread that the calling thread starts can set the scheduling policy that it
/// inherits. Switches the calling thread to SCHED_OTHER if that is necessary. `user` names the
/// group in the message. Error: not_permitted if sched_setscheduler(2) is denied.
Result<> make_scheduling_reapplicable(const std::string& user);

}  // namespace quorate::group
