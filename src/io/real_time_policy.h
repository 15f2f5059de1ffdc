// Queries the scheduling policy of the calling thread.
#pragma once

#include <sched.h>

namespace quorate::io {

/// Returns the calling thread's policy, without the flag that sched_getscheduler() may add to it.
inline int scheduling_policy() {
    return sched_getscheduler(0) & ~SCHED_RESET_ON_FORK;
}

inline bool is_real_time() {
    const int policy = scheduling_policy();
    return policy == SCHED_FIFO || policy == SCHED_RR || policy == SCHED_DEADLINE;
}

/// Returns whether a thread that the caller starts inherits a real-time policy. It does not under
/// SCHED_RESET_ON_FORK.
inline bool new_threads_are_real_time() {
    const int policy_and_flag = sched_getscheduler(0);
    return policy_and_flag == SCHED_FIFO || policy_and_flag == SCHED_RR;
}

}  // namespace quorate::io
