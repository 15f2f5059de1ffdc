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
    bool at_end() const { return next_.empty(); }
    /// Returns the next line in UTF-8, or the error of support::decode_text().
    Result<std::string> next();
    std::uint64_t bytes_read() const { return bytes_read_; }

private:
    void read_unit();

    std::istream& input_;
    const std::size_t longest_;
    std::uint64_t bytes_read_ = 0;
    std::string mark_;  ///< the byte order mark if the text is UTF-16, and otherwise empty
    std::string next_;  ///< the bytes of the next code unit; empty at the end of the input
};

/// Returns `text` in quotes for an error message, shortened if it is overlong.
inline std::string quoted(const std::string& text) {
    return '"' + support::shortened(text) + '"';
}

}  // namespace quorate::apps
