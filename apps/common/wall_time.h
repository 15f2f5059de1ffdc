// Formats readings of CLOCK_REALTIME in the local time zone.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <string>

namespace quorate::apps {

/// Returns a text such as "2027-01-09 14:05:09.123", with `decimals` (1 to 9) digits after the
/// point. `realtime_ns` must not be negative.
inline std::string wall_time(std::int64_t realtime_ns, std::size_t decimals = 3,
                             bool with_date = true) {
    constexpr std::int64_t second = 1'000'000'000;
    const std::time_t seconds = realtime_ns / second;
    std::tm local{};
    localtime_r(&seconds, &local);
    std::array<char, 32> text{};
    std::strftime(text.data(), text.size(), with_date ? "%F %T." : "%T.", &local);
    return text.data() + std::to_string(second + realtime_ns % second).substr(1, decimals);
}

}  // namespace quorate::apps
