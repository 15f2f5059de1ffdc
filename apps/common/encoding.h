// Bytes as JSON can carry them, and texts as people read them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <istream>
#include <string>
#include <string_view>

#include "quorate/result.h"
#include "support/safe_text.h"

namespace quorate::apps {

/// Whether `bytes` are well-formed UTF-8 (RFC 3629: no overlong forms, no surrogates).
bool is_utf8(std::string_view bytes);

/// Reads the lines of a text file, which may end in LF, CRLF or CR. support::decode_text() states
/// the encodings.
class TextLines {
public:
    /// A line of more than `longest` code units is split.
    TextLines(std::istream& input, std::size_t longest);
    bool at_end() const { return position_ == block_.size(); }
    /// Returns the next line in UTF-8, or the error of support::decode_text().
    Result<std::string> next();
    /// Returns the number of bytes taken from the stream, which is read ahead in blocks.
    std::uint64_t bytes_read() const { return bytes_read_; }

private:
    std::size_t unit_bytes() const { return mark_.empty() ? 1 : 2; }
    /// Returns true if `bytes` start with the code unit `ascii`.
    bool starts_with(std::string_view bytes, char ascii) const;
    /// Returns the position of the first CR or LF in `bytes`, or their size if there is none.
    std::size_t find_line_end(std::string_view bytes) const;
    std::string_view unread() const { return std::string_view(block_).substr(position_); }
    /// Consumes `bytes` of the block, and reads the next block if none remain.
    void advance(std::size_t bytes);

    std::istream& input_;
    const std::size_t longest_;
    std::uint64_t bytes_read_ = 0;
    std::string mark_;  ///< the byte order mark if the text is UTF-16, and otherwise empty
    /// Only the last block can have an odd size, so no code unit spans two blocks.
    std::string block_;
    std::size_t position_ = 0;  ///< of the next code unit in `block_`
};

/// Returns `text` in quotes for an error message, shortened if it is overlong.
inline std::string quoted(const std::string& text) {
    return '"' + support::shortened(text) + '"';
}

}  // namespace quorate::apps
