#include "apps/common/encoding.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "support/text_encoding.h"
#include "support/utf8.h"

namespace quorate::apps {

bool is_utf8(std::string_view bytes) {
    while (!bytes.empty()) {
        if (!support::take_character(bytes)) return false;
    }
    return true;
}

TextLines::TextLines(std::istream& input, std::size_t longest) : input_(input), longest_(longest) {
    advance(0);
    const std::string_view start = unread().substr(0, 2);
    if (start != support::utf16_little_endian && start != support::utf16_big_endian) return;
    mark_ = start;
    advance(mark_.size());
}

void TextLines::advance(std::size_t bytes) {
    constexpr std::size_t block_bytes = 8 << 10;
    position_ += bytes;
    if (position_ < block_.size()) return;
    block_.resize(block_bytes);
    input_.read(block_.data(), std::ssize(block_));
    block_.resize(static_cast<std::size_t>(input_.gcount()));
    bytes_read_ += block_.size();
    position_ = 0;
}

bool TextLines::starts_with(std::string_view bytes, char ascii) const {
    if (mark_.empty()) return bytes.starts_with(ascii);
    const std::size_t low = mark_[0] == support::utf16_little_endian[0] ? 0 : 1;
    return bytes.size() >= 2 && bytes[low] == ascii && bytes[1 - low] == '\0';
}

std::size_t TextLines::find_line_end(std::string_view bytes) const {
    for (std::size_t from = 0;;) {
        // Two searches for one byte are much faster than find_first_of().
        const std::string_view line = bytes.substr(0, bytes.find('\n', from));
        const std::size_t found = std::min(line.find('\r', from), line.size());
        if (found == bytes.size()) return found;
        // In UTF-16, the byte may be half of another character.
        const std::size_t unit = found - found % unit_bytes();
        if (starts_with(bytes.substr(unit), bytes[found])) return unit;
        from = found + 1;
    }
}

Result<std::string> TextLines::next() {
    std::string line = mark_;
    for (std::size_t room = longest_ * unit_bytes(); room > 0 && !at_end();) {
        const std::string_view bytes = unread().substr(0, room);
        const std::size_t end = find_line_end(bytes);
        line += bytes.substr(0, end);
        room = end < bytes.size() ? 0 : room - end;
        advance(end);
    }
    if (starts_with(unread(), '\r')) advance(unit_bytes());
    if (starts_with(unread(), '\n')) advance(unit_bytes());
    return support::decode_text(std::move(line));
}

}  // namespace quorate::apps
