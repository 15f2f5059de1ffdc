// Whitespace trimming for line-oriented files.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate::support {

/// Returns `text` without leading and trailing spaces, tabs and carriage returns. A string yields a
/// string and a view yields a view, so trimming a temporary string is safe.
template <class Text>
Text trimmed(const Text& text) {
    constexpr std::string_view blanks = " \t\r";
    const std::size_t begin = text.find_first_not_of(blanks);
    if (begin == Text::npos) return {};
    return text.substr(begin, text.find_last_not_of(blanks) - begin + 1);
}

}  // namespace quorate::support
