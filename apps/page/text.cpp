#include "apps/page/text.h"

#include <algorithm>
#include <cstdio>

#include "apps/common/encoding.h"
#include "apps/common/event_output.h"

namespace quorate::apps::page {

namespace {

/// Returns the first UTF-8 character of `bytes`, or an empty view if they do not start with a valid
/// character.
std::string_view first_character(std::string_view bytes) {
    for (std::size_t size = 1; size <= std::min<std::size_t>(4, bytes.size()); ++size) {
        if (is_utf8(bytes.substr(0, size))) return bytes.substr(0, size);
    }
    return {};
}

bool is_invisible(std::string_view character) {
    const auto within = [character](std::string_view first, std::string_view last) {
        return first <= character && character <= last;
    };
    const auto turns = [character](unsigned second, unsigned first, unsigned last) {
        if (character.size() != 3 || character[0] != '\xe2') return false;
        const unsigned third = static_cast<unsigned char>(character[2]);
        return static_cast<unsigned char>(character[1]) == second && first <= third &&
               third <= last;
    };
    // Match the C0 controls, DEL, the C1 controls, the line and paragraph separators (U+2028,
    // U+2029), and the bidirectional controls U+202A to U+202E and U+2066 to U+2069.
    return character < " " || within("\x7f", "\xc2\x9f") || turns(0x80, 0xa8, 0xae) ||
           turns(0x81, 0xa6, 0xa9);
}

}  // namespace

std::string as_text(std::string_view bytes, std::size_t longest) {
    std::string text;
    for (std::size_t at = 0; at < bytes.size();) {
        if (at >= longest) return text + "…";
        const std::string_view character = first_character(bytes.substr(at));
        if (!character.empty() && !is_invisible(character)) {
            text += character;
            at += character.size();
            continue;
        }
        char escaped[8];
        std::snprintf(escaped, sizeof escaped, "\\x%02x", static_cast<unsigned char>(bytes[at]));
        text += bytes[at] == '\n' ? "\\n" : escaped;
        ++at;
    }
    return text;
}

std::string name_of(const std::string& name, MemberId id) {
    return name.empty() ? short_id(id.hex()) : as_text(name);
}

std::string some_of(const std::vector<std::string>& names) {
    const std::size_t named = names.size() <= 4 ? names.size() : 3;
    std::string text;
    for (std::size_t i = 0; i < named; ++i) {
        if (i > 0) text += i + 1 < names.size() ? ", " : " and ";
        text += names[i];
    }
    if (named < names.size()) text += " and " + std::to_string(names.size() - named) + " more";
    return text;
}

}  // namespace quorate::apps::page
