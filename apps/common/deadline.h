// Deadlines for poll(2), in milliseconds of CLOCK_MONOTONIC. They use 64 bits because a 32-bit
// `long` overflows after 25 days of uptime.
#pragma once

#include <algorithm>
#include <chrono>
#include <climits>
#include <cstdint>
#include <limits>

namespace quorate::apps {

inline constexpr std::int64_t never_ms = std::numeric_limits<std::int64_t>::max();

inline std::int64_t now_ms() {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}
inline bool is_past(std::int64_t deadline) {
    return deadline != never_ms && now_ms() >= deadline;
}
/// Returns the time until `deadline` as a timeout for poll(2): 0 if it has passed, -1 for never_ms.
inline int left_until(std::int64_t deadline) {
    if (deadline == never_ms) return -1;
    return static_cast<int>(std::clamp<std::int64_t>(deadline - now_ms(), 0, INT_MAX));
}

}  // namespace quorate::apps
