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

}  // namespace quorate::io
