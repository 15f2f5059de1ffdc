#include "apps/common/shell_syntax.h"

#include <cstddef>

namespace quorate::apps {

namespace {

bool is_ascii_letter(char character) {
    return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z');
}

bool is_ascii_digit(char character) {
    return character >= '0' && character <= '9';
}

/// Returns `text` up to and including the first `closing` after its first character, or all of it.
std::string up_to_closing(std::string_view text, char closing) {
    const std::size_t end = text.find(closing, 1);
    return std::string(end == std::string_view::npos ? text : text.substr(0, end + 1));
}

}  // namespace

std::optional<std::string> find_expansion(std::string_view value) {
    if (value.starts_with('~')) return "~";
    for (std::size_t at = 0; at + 1 < value.size(); ++at) {
        const std::string_view rest = value.substr(at);
        if (rest.starts_with('`')) return up_to_closing(rest, '`');
        if (rest.starts_with("${")) return up_to_closing(rest, '}');
        if (rest.starts_with("$(")) return up_to_closing(rest, ')');
        if (rest[0] == '$' && !is_ascii_digit(rest[1])) {
            std::size_t end = 1;
            while (end < rest.size() &&
                   (is_ascii_letter(rest[end]) || is_ascii_digit(rest[end]) || rest[end] == '_'))
                ++end;
            if (end > 1) return std::string(rest.substr(0, end));
        }
        if (rest[0] == '%' && is_ascii_letter(rest[1])) {
            // A link-local IPv6 address names its interface after a %, as in fe80::1%eth0.
            const std::string_view before = value.substr(0, at);
            const bool is_zone = before.find("fe80:") != std::string_view::npos ||
                                 before.find("::") != std::string_view::npos;
            if (!is_zone) return std::string(rest.substr(0, 2));
        }
    }
    return std::nullopt;
}

}  // namespace quorate::apps
