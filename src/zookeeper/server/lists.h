// Helpers for parsing ZooKeeper's textual lists, such as "1, 2" or the server lines of an ensemble.
#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

namespace quorate::zookeeper {

/// Removes the first item and its separator from `text`, and returns the item without surrounding
/// whitespace. Any character in `separators` ends an item.
inline std::string_view take_item(std::string_view& text, std::string_view separators) {
    constexpr std::string_view blanks = " \t\r";
    std::string_view item = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    item.remove_prefix(std::min(item.find_first_not_of(blanks), item.size()));
    return item.substr(0, item.find_last_not_of(blanks) + 1);
}

/// Parses all of `text` as an integer. Returns nullopt if it is malformed or out of range.
template <class Number>
std::optional<Number> number_in(std::string_view text, int base = 10) {
    Number number{};
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
    if (error != std::errc() || end != text.end()) return std::nullopt;
    return number;
}

}  // namespace quorate::zookeeper
