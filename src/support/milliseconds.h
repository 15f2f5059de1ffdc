// Converts durations to milliseconds, for messages and for protocols that count in them.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>

namespace quorate::support {

/// Rounds towards zero.
constexpr std::int64_t whole_ms(std::chrono::nanoseconds time) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

constexpr double fractional_ms(std::chrono::nanoseconds time) {
    return std::chrono::duration<double, std::milli>(time).count();
}

/// Returns a text such as "150 ms".
inline std::string in_ms(std::chrono::nanoseconds time) {
    return std::to_string(whole_ms(time)) + " ms";
}

/// Returns a text such as "1.250 ms", rounded to `decimals` (at most 6) digits.
inline std::string in_ms(std::chrono::nanoseconds time, int decimals) {
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), "%.*f ms", decimals, fractional_ms(time));
    return text.data();
}

}  // namespace quorate::support
