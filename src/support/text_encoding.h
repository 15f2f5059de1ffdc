// Converts the bytes of a text file to UTF-8. Only a byte order mark selects another encoding.
#pragma once

#include <kj/encoding.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace quorate::support {

inline constexpr std::string_view utf16_little_endian = "\xFF\xFE";
inline constexpr std::string_view utf16_big_endian = "\xFE\xFF";

/// Returns `bytes` without a byte order mark, converted to UTF-8 if the mark is that of UTF-16.
/// Other bytes are not validated, so a comment in Latin-1 does no harm. An error's message
/// continues a sentence that begins with the file's name.
inline Result<std::string> decode_text(std::string bytes) {
    const auto not_text = [](const std::string& cause) {
        return Error{ErrorCode::bad_argument, cause + ": save it as UTF-8"};
    };
    const bool is_little_endian = bytes.starts_with(utf16_little_endian);
    if (is_little_endian || bytes.starts_with(utf16_big_endian)) {
        if (bytes.size() % 2 != 0) return not_text("is UTF-16 that ends within a character");
        std::u16string units;
        for (std::size_t i = 2; i < bytes.size(); i += 2) {
            const auto first = static_cast<unsigned char>(bytes[i]);
            const auto second = static_cast<unsigned char>(bytes[i + 1]);
            units +=
                static_cast<char16_t>(is_little_endian ? second << 8 | first : first << 8 | second);
        }
        const auto text = kj::decodeUtf16(kj::arrayPtr(units.data(), units.size()));
        if (text.hadErrors) return not_text("is UTF-16 with an unpaired surrogate");
        bytes.assign(text.begin(), text.end());
    } else if (bytes.starts_with("\xEF\xBB\xBF")) {
        bytes.erase(0, 3);
    }
    if (bytes.find('\0') == std::string::npos) return bytes;
    return not_text("has NUL bytes, like binary data, UTF-32, or UTF-16 without a byte order mark");
}

}  // namespace quorate::support
