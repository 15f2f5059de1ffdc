// Probes whether scheduling system calls are permitted, without the risk of killing the process.
//
// The probe is needed because each libzmq thread calls pthread_getschedparam() and
// pthread_setschedparam() at startup, and asserts that both succeed.
#pragma once

#include <string>

#include "quorate/result.h"

namespace quorate::group {

/// Returns true if a seccomp filter kills or traps at the system call `number`, as systemd's
/// SystemCallFilter=~@resources does. Returns false if it does not, or if that cannot be
/// determined. A child process tries the system call with all arguments zero, which must fail
/// harmlessly. If the process has a filter, this function blocks for about a millisecond.
bool is_fatal_system_call(long number);

/// Ensures that threads started by the calling thread can set the scheduling policy that they
/// inherit, as libzmq's threads do. Switches the calling thread to SCHED_OTHER if necessary. Fails
/// with not_permitted if sched_setscheduler(2) is denied; `user` names the group in that message.
Result<> make_scheduling_reapplicable(const std::string& user);

}  // namespace quorate::group
