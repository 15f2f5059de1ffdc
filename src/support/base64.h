// Base64 with padding (RFC 4648, section 4).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::support {

inline constexpr std::string_view base64_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

inline std::string to_base64(std::string_view bytes) {
    std::string text;
    text.reserve((bytes.size() + 2) / 3 * 4);
    for (std::size_t i = 0; i < bytes.size(); i += 3) {
        const std::size_t rest = bytes.size() - i;
        std::uint32_t group = 0;
        for (std::size_t j = 0; j < 3; ++j) {
            group = group << 8 | (j < rest ? static_cast<unsigned char>(bytes[i + j]) : 0U);
        }
        for (std::size_t j = 0; j < 4; ++j) {
            text += j <= rest ? base64_digits[group >> (18 - 6 * j) & 63] : '=';
        }
    }
    return text;
}

/// Returns the decoded bytes, or nullopt if `text` is not in the canonical form that to_base64()
/// produces.
inline std::optional<std::string> from_base64(std::string_view text) {
    std::string bytes;
    std::uint32_t group = 0;
    const std::size_t end = std::min(text.find('='), text.size());
    for (std::size_t i = 0; i < end; ++i) {
        const std::size_t digit = base64_digits.find(text[i]);
        if (digit == std::string_view::npos) return std::nullopt;
        group = group << 6 | static_cast<std::uint32_t>(digit);
        // In each group of four digits, the second, third and fourth each complete a byte.
        if (i % 4 != 0) bytes += static_cast<char>(group >> (6 - 2 * (i % 4)) & 0xFF);
    }
    // Re-encoding rejects wrong padding and nonzero trailing bits.
    if (to_base64(bytes) != text) return std::nullopt;
    return bytes;
}

}  // namespace quorate::support
