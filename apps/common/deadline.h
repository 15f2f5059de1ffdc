// Deadlines in milliseconds of CLOCK_MONOTONIC, as poll(2) counts. They have 64 bits: a `long` of
// 32 is full when the machine has run for 25 days.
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
/// For poll(2): -1 for never.
inline int left_until(std::int64_t deadline) {
    if (deadline == never_ms) return -1;
    return static_cast<int>(std::clamp<std::int64_t>(deadline - now_ms(), 0, INT_MAX));
}

}  // namespace quorate::apps
