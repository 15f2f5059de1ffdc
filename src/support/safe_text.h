// Makes untrusted text safe to print in a log, in an error message or on a terminal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/hex.h"
#include "support/utf8.h"

namespace quorate::support {

/// Returns whether `character` can control a terminal, end a line or reorder text: the C0 and C1
/// controls, DEL, the line and paragraph separators, and the bidirectional controls.
inline bool is_control(std::uint32_t character) {
    const auto within = [&](std::uint32_t first, std::uint32_t last) {
        return first <= character && character <= last;
    };
    return character < 0x20 || within(0x7F, 0x9F) || character == 0x61C || within(0x200E, 0x200F) ||
           within(0x2028, 0x202E) || within(0x2066, 0x2069);
}

/// Returns `text` as valid UTF-8 without control characters, except the ASCII ones in `kept`.
/// C0 controls and invalid bytes become \xNN. The other controls, which may occur inside a JSON
/// string, become \uNNNN, so JSON keeps its value. Escaping twice equals escaping once.
inline std::string escaped(std::string_view text, std::string_view kept = {}) {
    std::string result;
    while (!text.empty()) {
        const std::string_view from = text;
        const auto character = take_character(text);
        if (!character) text.remove_prefix(1);
        if (character &&
            (!is_control(*character) || kept.find(from[0]) != std::string_view::npos)) {
            result += from.substr(0, from.size() - text.size());
        } else if (character && *character >= 0x7F) {
            append_hex(result += "\\u", *character, 4);
        } else {
            append_hex(result += "\\x", static_cast<unsigned char>(from[0]), 2);
        }
    }
    return result;
}

/// Returns `text`, with "..." in place of its middle if it exceeds `max_bytes` (at least 16).
/// Splits no UTF-8 character.
inline std::string shortened(std::string_view text, std::size_t max_bytes = 256) {
    if (text.size() <= max_bytes) return std::string(text);
    const auto continues = [&](std::size_t at) {
        return (static_cast<unsigned char>(text[at]) & 0xC0) == 0x80;
    };
    std::size_t head = (max_bytes - 3) / 2;
    std::size_t tail = text.size() - head;
    for (int i = 0; i < 3 && continues(head); ++i) --head;
    for (int i = 0; i < 3 && continues(tail); ++i) ++tail;
    return std::string(text.substr(0, head)).append("...").append(text.substr(tail));
}

/// Returns a caller's argument in the form in which an error message may repeat it.
inline std::string excerpt(std::string_view argument) {
    return escaped(shortened(argument));
}

}  // namespace quorate::support
