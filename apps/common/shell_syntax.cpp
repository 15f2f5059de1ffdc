#include "apps/common/shell_syntax.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <system_error>

#include "support/option_table.h"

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

/// Returns whether a % after `before` starts the zone of an IPv6 address, as in fe80::1%eth0.
bool starts_zone(std::string_view before, ValueKind kind) {
    const bool is_in_brackets = std::ranges::count(before, '[') > std::ranges::count(before, ']');
    return (is_in_brackets || kind == ValueKind::other) && std::ranges::count(before, ':') >= 2;
}

/// Returns whether the first word of `text` is a # and digits.
bool starts_with_number(std::string_view text) {
    const std::string_view word = text.substr(0, text.find_first_of(" \t"));
    return word.size() > 1 && word[0] == '#' && std::ranges::all_of(word.substr(1), is_ascii_digit);
}

}  // namespace

ValueKind kind_of_option(std::string_view option) {
    if (option == "name" || option == "application") return ValueKind::text;
    if (option.starts_with("on-") || option == "health-check" || option == "fence")
        return ValueKind::command;
    if (const support::Option* row = support::find_option(option))
        return row->is_path() ? ValueKind::path : ValueKind::other;
    if (option.ends_with("file") || option.ends_with("-dir") || option == "config" ||
        option == "input" || option == "output")
        return ValueKind::path;
    return ValueKind::other;
}

std::optional<std::string> find_expansion(std::string_view value, ValueKind kind) {
    if (kind == ValueKind::command) return std::nullopt;
    if (kind == ValueKind::path && value.starts_with('~')) return "~";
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
        if (rest[0] == '%' && is_ascii_letter(rest[1]) && !starts_zone(value.substr(0, at), kind))
            return std::string(rest.substr(0, 2));
    }
    return std::nullopt;
}

bool has_comment(std::string_view value, ValueKind kind, std::string_view markers) {
    char open_quote = 0;
    bool starts_word = true;
    for (std::size_t at = 0; at < value.size(); ++at) {
        const char character = value[at];
        if (starts_word && open_quote == 0 && markers.find(character) != std::string_view::npos &&
            (kind != ValueKind::text || at == 0 || !starts_with_number(value.substr(at))))
            return true;
        starts_word = character == ' ' || character == '\t' || character == '\n';
        if (kind != ValueKind::command) continue;
        if (character == '\\' && open_quote != '\'') {
            ++at;
        } else if (character == open_quote) {
            open_quote = 0;
        } else if (open_quote == 0 && (character == '"' || character == '\'')) {
            open_quote = character;
        }
    }
    return false;
}

bool has_quotes(std::string_view value) {
    const auto has = [&](std::string_view part) { return value.find(part) != value.npos; };
    return has("\"") || has("\u201C") || has("\u2018") || has("\\ ") || value.starts_with('\'') ||
           std::ranges::count(value, '\'') > 1;
}

std::string warn_of_existing_data(const std::string& path) {
    std::error_code missing;
    const std::string absolute = std::filesystem::canonical(path, missing);
    if (missing) return "";
    const char quote = absolute.find('\'') == std::string::npos ? '\'' : '"';
    return "the data is in " + (quote + absolute + quote) +
           ": to keep using it, give that path with its quotes. Otherwise, ";
}

}  // namespace quorate::apps
