// Bytes as JSON can carry them, and texts as people read them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <istream>
#include <optional>
#include <string>
#include <string_view>

#include "support/base64.h"
#include "support/safe_text.h"

namespace quorate::apps {

/// Whether `bytes` are well-formed UTF-8 (RFC 3629: no overlong forms, no surrogates).
bool is_utf8(std::string_view bytes);
/// Converts `text`. If it is invalid UTF-16, the result is invalid UTF-8, so is_utf8() detects it.
std::string utf16_to_utf8(const std::u16string& text);
/// The lines of a text as people save it: UTF-8, or UTF-16 with or without a byte-order mark; by
/// whatever they end. Bytes in other encodings come as they are.
///
///   TextLines lines(std::cin, 1000);
///   for (std::string line; lines.next(line);) …
class TextLines {
public:
    /// What stands behind `longest` bytes of a line comes as another one.
    TextLines(std::istream& input, std::size_t longest);
    /// False: there is no more.
    bool next(std::string& line);
    std::uint64_t bytes_read() const { return bytes_read_; }

private:
    int take_byte();
    int take_unit();

    std::istream& input_;
    const std::size_t longest_;
    std::uint64_t bytes_read_ = 0;
    std::string begun_;  ///< its first bytes, which tell the encoding
    int next_ = 0;       ///< the unit that comes next; -1: the end
    bool is_wide_ = false;
    bool is_little_endian_ = false;
};

using support::from_base64;
using support::to_base64;

/// Returns `text` in quotes for an error message, shortened if it is overlong.
inline std::string quoted(const std::string& text) {
    return '"' + support::shortened(text) + '"';
}

}  // namespace quorate::apps
