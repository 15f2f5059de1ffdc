#include "base/text.h"

#include <algorithm>
#include <cstdint>

#include "support/safe_text.h"
#include "support/utf8.h"

namespace quorate::base {

namespace {

constexpr std::size_t max_name_characters = 64;

}  // namespace

std::optional<std::size_t> count_printable(std::string_view text) {
    std::size_t count = 0;
    while (!text.empty()) {
        const auto character = support::take_character(text);
        const bool control =
            !character || *character < 0x20 || (*character >= 0x7F && *character < 0xA0);
        if (control) return std::nullopt;
        ++count;
    }
    return count;
}

bool is_name(std::string_view text) {
    const auto characters = count_printable(text);
    return characters && *characters >= 1 && *characters <= max_name_characters;
}

bool is_identifier(std::string_view part) {
    if (part.empty() || part.size() > max_name_characters) return false;
    return std::all_of(part.begin(), part.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '_' || c == '-';
    });
}

bool is_group_name(std::string_view text) {
    const auto dot = text.find('.');
    return dot != std::string_view::npos && is_identifier(text.substr(0, dot)) &&
           is_identifier(text.substr(dot + 1));
}

std::string quote_for_log(std::string_view text, std::size_t max_bytes) {
    std::string field;
    for (const char each : text.substr(0, max_bytes)) {
        if (each == '"' || each == '\\') field += '\\';
        field += each;
    }
    std::string quoted = '"' + support::escaped(field) + '"';
    if (text.size() > max_bytes) quoted += "... (" + std::to_string(text.size()) + " bytes)";
    return quoted;
}

std::string in_milliseconds(std::chrono::nanoseconds time) {
    constexpr std::int64_t per_ms = 1'000'000;
    const std::int64_t ns = time.count();
    std::string text = (ns < 0 && ns > -per_ms ? "-" : "") + std::to_string(ns / per_ms);
    if (const std::int64_t rest = ns % per_ms; rest != 0) {
        std::string digits = std::to_string(rest < 0 ? -rest : rest);
        digits.insert(0, 6 - digits.size(), '0');
        digits.erase(digits.find_last_not_of('0') + 1);
        text += "." + digits;
    }
    return text;
}

}  // namespace quorate::base
