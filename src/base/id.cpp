#include "quorate/id.h"

#include <charconv>

#include "support/hex.h"

namespace quorate::detail {

namespace {

constexpr std::size_t digits_per_half = 16;

bool half_from_hex(std::string_view text, std::uint64_t& half) {
    const char* const end = text.data() + text.size();
    return std::from_chars(text.data(), end, half, 16).ptr == end;
}

}  // namespace

std::string to_hex(std::uint64_t high, std::uint64_t low) {
    std::string text;
    text.reserve(2 * digits_per_half);
    support::append_hex(text, high, digits_per_half);
    support::append_hex(text, low, digits_per_half);
    return text;
}

bool from_hex(std::string_view text, std::uint64_t& high, std::uint64_t& low) {
    if (text.size() != 2 * digits_per_half) return false;
    return half_from_hex(text.substr(0, digits_per_half), high) &&
           half_from_hex(text.substr(digits_per_half), low);
}

}  // namespace quorate::detail
