#include "apps/common/encoding.h"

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
    read_unit();
    const std::string start = next_ + static_cast<char>(input_.peek());
    if (input_.eof()) return;
    if (start != support::utf16_little_endian && start != support::utf16_big_endian) return;
    read_unit();
    mark_ = start;
    read_unit();
}

void TextLines::read_unit() {
    next_.resize(mark_.empty() ? 1 : 2);
    input_.read(next_.data(), std::ssize(next_));
    next_.resize(static_cast<std::size_t>(input_.gcount()));
    bytes_read_ += next_.size();
}

Result<std::string> TextLines::next() {
    const auto is_at = [this](char ascii) {
        if (mark_.empty()) return next_.starts_with(ascii);
        const std::size_t low = mark_ == support::utf16_little_endian ? 0 : 1;
        return next_.size() == 2 && next_[low] == ascii && next_[1 - low] == '\0';
    };
    std::string line = mark_;
    for (std::size_t n = 0; n < longest_ && !at_end() && !is_at('\r') && !is_at('\n'); ++n) {
        line += next_;
        read_unit();
    }
    if (is_at('\r')) read_unit();
    if (is_at('\n')) read_unit();
    return support::decode_text(std::move(line));
}

}  // namespace quorate::apps
