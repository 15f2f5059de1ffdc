// Converts durations to whole milliseconds, for messages and for protocols that count in them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace quorate::support {

/// Rounds towards zero.
constexpr std::int64_t whole_ms(std::chrono::nanoseconds time) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

/// Returns a text such as "150 ms".
inline std::string in_ms(std::chrono::nanoseconds time) {
    return std::to_string(whole_ms(time)) + " ms";
}

}  // namespace quorate::support
