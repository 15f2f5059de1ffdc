// Writes numbers in hexadecimal.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::support {

inline constexpr std::string_view lower_case_hex = "0123456789abcdef";
inline constexpr std::string_view upper_case_hex = "0123456789ABCDEF";

/// Appends `number` to `text`, with leading zeros up to `width` digits (at most 16).
inline void append_hex(std::string& text, std::uint64_t number, int width,
                       std::string_view digits = lower_case_hex) {
    width = std::max(width, (64 - std::countl_zero(number) + 3) / 4);
    while (width-- > 0) text += digits[(number >> (4 * width)) & 15];
}

}  // namespace quorate::support
