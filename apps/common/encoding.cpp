#include "apps/common/encoding.h"

#include <algorithm>
#include <boost/locale/encoding_utf.hpp>
#include <cstdint>

#include "support/utf8.h"

namespace quorate::apps {

std::string utf16_to_utf8(const std::u16string& text) {
    try {
        return boost::locale::conv::utf_to_utf<char>(text, boost::locale::conv::stop);
    } catch (const boost::locale::conv::conversion_error&) {
        return boost::locale::conv::utf_to_utf<char>(text) + '\xFF';
    }
}

bool is_utf8(std::string_view bytes) {
    while (!bytes.empty()) {
        if (!support::take_character(bytes)) return false;
    }
    return true;
}

TextLines::TextLines(std::istream& input, std::size_t longest) : input_(input), longest_(longest) {
    for (int byte = 0; begun_.size() < 3 && (byte = take_byte()) >= 0;) {
        begun_ += static_cast<char>(byte);
    }
    const bool marked = begun_.starts_with("\xFF\xFE") || begun_.starts_with("\xFE\xFF");
    // Without a mark, a text that begins with a letter or sign of ASCII shows itself.
    is_wide_ = marked || (begun_.size() >= 2 && (begun_[0] == 0) != (begun_[1] == 0));
    is_little_endian_ = is_wide_ && (marked ? begun_[0] == '\xFF' : begun_[1] == 0);
    if (marked) begun_.erase(0, 2);
    if (begun_ == "\xEF\xBB\xBF") begun_.clear();
    std::reverse(begun_.begin(), begun_.end());
    next_ = take_unit();
}

int TextLines::take_byte() {
    const int byte = input_.get();
    if (byte >= 0) ++bytes_read_;
    return byte;
}

/// A byte, or two that belong together; -1 at the end.
int TextLines::take_unit() {
    const auto take = [this] {
        if (begun_.empty()) return take_byte();
        const auto byte = static_cast<unsigned char>(begun_.back());
        begun_.pop_back();
        return int{byte};
    };
    const int first = take();
    if (!is_wide_ || first < 0) return first;
    const int second = take();
    if (second < 0) return second;
    return is_little_endian_ ? second << 8 | first : first << 8 | second;
}

bool TextLines::next(std::string& line) {
    line.clear();
    if (next_ < 0) return false;
    std::u16string wide;
    while (next_ >= 0 && next_ != '\n' && next_ != '\r') {
        if (std::max(line.size(), wide.size()) == longest_) break;
        if (is_wide_) {
            wide += static_cast<char16_t>(next_);
        } else {
            line += static_cast<char>(next_);
        }
        next_ = take_unit();
    }
    if (is_wide_) line = utf16_to_utf8(wide);
    if (next_ == '\r' && (next_ = take_unit()) != '\n') return true;
    if (next_ == '\n') next_ = take_unit();
    return true;
}

}  // namespace quorate::apps
