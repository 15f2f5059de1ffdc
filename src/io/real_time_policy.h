// Queries the scheduling policy of the calling thread.
#pragma once

#include <sched.h>

namespace quorate::io {

inline bool is_real_time() {
    const int policy = sched_getscheduler(0);
    return policy == SCHED_FIFO || policy == SCHED_RR;
}

}  // namespace quorate::io
