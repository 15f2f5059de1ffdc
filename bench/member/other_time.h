// Simulates another machine's clocks with a Linux time namespace.
#pragma once

#include <chrono>

namespace quorate::bench {

/// Forks, and returns in a child process whose CLOCK_MONOTONIC, _RAW and _BOOTTIME are `ahead` of
/// this machine's. The parent waits for the child and exits with its status. Call this before
/// starting any thread. Throws Failed if the kernel refuses (CAP_SYS_ADMIN is required).
void enter_other_time(std::chrono::seconds ahead);

}  // namespace quorate::bench
