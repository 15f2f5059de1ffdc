#include "base/file_text.h"

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/text.h"

namespace quorate::base {

namespace {

void append_utf8(std::string& text, std::uint32_t character) {
    const auto add = [&](std::uint32_t byte) { text += static_cast<char>(byte); };
    if (character < 0x80) return add(character);
    if (character < 0x800) {
        add(0xC0 | character >> 6);
    } else if (character < 0x10000) {
        add(0xE0 | character >> 12);
        add(0x80 | (character >> 6 & 0x3F));
    } else {
        add(0xF0 | character >> 18);
        add(0x80 | (character >> 12 & 0x3F));
        add(0x80 | (character >> 6 & 0x3F));
    }
    add(0x80 | (character & 0x3F));
}

/// Converts UTF-16 to UTF-8. Returns nullopt if the input is malformed or contains a NUL character,
/// which indicates binary data.
std::optional<std::string> from_utf16(std::string_view bytes, bool little_endian) {
    if (bytes.size() % 2 != 0) return std::nullopt;
    const auto unit = [&](std::size_t i) {
        const auto low = static_cast<unsigned char>(bytes[i + (little_endian ? 0 : 1)]);
        const auto high = static_cast<unsigned char>(bytes[i + (little_endian ? 1 : 0)]);
        return std::uint32_t{high} << 8 | low;
    };
    std::string text;
    for (std::size_t i = 0; i < bytes.size(); i += 2) {
        std::uint32_t character = unit(i);
        if (character == 0 || (character >= 0xDC00 && character < 0xE000)) return std::nullopt;
        if (character >= 0xD800 && character < 0xDC00) {
            const std::uint32_t second = i + 2 < bytes.size() ? unit(i + 2) : 0;
            if (second < 0xDC00 || second >= 0xE000) return std::nullopt;
            character = 0x10000 + ((character - 0xD800) << 10) + (second - 0xDC00);
            i += 2;
        }
        append_utf8(text, character);
    }
    return text;
}

/// Returns true if `bytes` is valid UTF-8 with no control characters other than CR, LF and tab.
bool is_plain(std::string_view bytes) {
    while (!bytes.empty()) {
        const std::size_t end = std::min(bytes.find_first_of("\r\n\t"), bytes.size());
        if (!count_printable(bytes.substr(0, end))) return false;
        bytes.remove_prefix(std::min(end + 1, bytes.size()));
    }
    return true;
}

/// Returns `bytes` as UTF-8 without a byte-order mark, or nullopt if they are not text.
std::optional<std::string> to_utf8(std::string_view bytes) {
    if (bytes.starts_with("\xFF\xFE")) return from_utf16(bytes.substr(2), true);
    if (bytes.starts_with("\xFE\xFF")) return from_utf16(bytes.substr(2), false);
    // Detect UTF-16 without a byte-order mark. The files that Quorate reads start with an ASCII
    // character, so in UTF-16 exactly one of the first two bytes is zero.
    if (bytes.size() >= 2 && bytes[0] != 0 && bytes[1] == 0) return from_utf16(bytes, true);
    if (bytes.size() >= 2 && bytes[0] == 0 && bytes[1] != 0) return from_utf16(bytes, false);
    if (bytes.starts_with("\xEF\xBB\xBF")) bytes.remove_prefix(3);
    if (!is_plain(bytes)) return std::nullopt;
    return std::string(bytes);
}

}  // namespace

std::string as_text(std::string bytes) {
    const auto text = to_utf8(bytes);
    if (!text) return bytes;
    std::string lines;
    for (std::size_t i = 0; i < text->size(); ++i) {
        const bool alone = i + 1 == text->size() || (*text)[i + 1] != '\n';
        if ((*text)[i] != '\r') {
            lines += (*text)[i];
        } else if (alone) {
            lines += '\n';
        }
    }
    return lines;
}

}  // namespace quorate::base
