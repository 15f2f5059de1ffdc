// The loop that `quorate bench control-loop` measures. It runs in the leader's process.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "quorate/coordinator.h"

namespace quorate::bench {

/// The names of the measured calls: an empty baseline, the queries, the requests, and dispatch(0).
inline constexpr auto loop_calls = std::to_array<std::string_view>(
    {"empty", "fencing_token", "am_leader", "leader", "size", "has_quorum", "id", "action_time",
     "ask", "request_vote", "send", "send_ordered", "send_ordered_as_leader", "send_to_leader",
     "send_to_member", "publish", "answer", "send_vote", "dispatch"});

/// Runs `cycles` cycles of 1 ms after a warm-up. Prints `scheduling fifo` or `scheduling other`,
/// then the durations of each of loop_calls: `CALL NS…` for C++ and, except for "empty", `c/CALL
/// NS…` for C. Replaces the group's handlers, and leaves the calling thread under SCHED_FIFO.
/// Throws Failed if a request is refused.
void run_control_loop(Coordinator& coordinator, Group& group, std::uint64_t cycles);

}  // namespace quorate::bench
