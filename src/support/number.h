// Strict parsing of integers.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace quorate::support {

/// Parses all of `text` as an integer. Returns nullopt if it is malformed or out of range.
template <class Number>
std::optional<Number> parse_number(std::string_view text, int base = 10) {
    Number number{};
    const char* const last = text.data() + text.size();
    const auto [end, error] = std::from_chars(text.data(), last, number, base);
    if (error != std::errc() || end != last) return std::nullopt;
    return number;
}

}  // namespace quorate::support
