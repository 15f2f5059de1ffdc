#include "apps/serve/zoo_settings.h"

#include <kj/encoding.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <cstdint>

namespace quorate::apps {

namespace {

constexpr std::string_view java_blanks = " \t\f";

void skip_any(std::string_view& text, std::string_view those) {
    text.remove_prefix(std::min(text.find_first_not_of(those), text.size()));
}

/// Removes the escapes \uXXXX at the front of `text`, and returns their characters in UTF-8.
std::string take_unicode_escapes(std::string_view& text) {
    constexpr std::size_t length = 6;
    std::u16string units;
    for (; text.starts_with("\\u") && text.size() >= length; text.remove_prefix(length)) {
        std::uint16_t unit = 0;
        const char* const end = text.data() + length;
        if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) break;
        units += static_cast<char16_t>(unit);
    }
    if (units.empty()) return {};
    const auto decoded = kj::decodeUtf16(kj::arrayPtr(units.data(), units.size()));
    return {decoded.begin(), decoded.end()};
}

/// Removes the front of `text`, up to the end of the line or a character in `ends`. Returns that
/// part with escapes decoded and without trailing blanks. A backslash escapes the next character,
/// continues the line, or begins \uXXXX. `masked` receives the same part, with a dash for each
/// escape and a line feed for each continuation.
std::string take_property_text(std::string_view& text, std::string_view ends, std::string& masked) {
    std::string taken;
    masked.clear();
    while (!text.empty() && text.front() != '\n' && text.front() != '\r' &&
           ends.find(text.front()) == ends.npos) {
        if (const std::string decoded = take_unicode_escapes(text); !decoded.empty()) {
            taken += decoded;
            masked += '-';
            continue;
        }
        const bool is_escaped = text.front() == '\\';
        if (is_escaped) text.remove_prefix(text.starts_with("\\\r\n") ? 2 : 1);
        if (text.empty()) break;
        const char character = text.front();
        text.remove_prefix(1);
        if (character == '\n' || character == '\r') {
            skip_any(text, java_blanks);
            masked += '\n';
        } else {
            taken += character;
            masked += is_escaped ? '-' : character;
        }
    }
    return taken.erase(taken.find_last_not_of(java_blanks) + 1);
}

}  // namespace

ZooSettings::ZooSettings(std::string_view text) {
    for (skip_any(text, " \t\f\r\n"); !text.empty(); skip_any(text, " \t\f\r\n")) {
        if (text.front() == '#' || text.front() == '!') {
            text.remove_prefix(std::min(text.find_first_of("\r\n"), text.size()));
            continue;
        }
        std::string masked;
        std::string name = take_property_text(text, "=: \t\f", masked);
        skip_any(text, java_blanks);
        if (text.starts_with('=') || text.starts_with(':')) text.remove_prefix(1);
        skip_any(text, java_blanks);
        std::string value = take_property_text(text, {}, masked);
        masked_.insert_or_assign(name, std::move(masked));
        if (has(name) && values_.at(name) != value) overridden_.insert(name);
        values_.insert_or_assign(std::move(name), std::move(value));
    }
    in_file_ = values_;
}

const std::string* ZooSettings::find_in_file(std::string_view name) const {
    const auto found = in_file_.find(name);
    return found == in_file_.end() ? nullptr : &found->second;
}

std::string ZooSettings::take(std::string_view name) {
    const auto found = values_.find(name);
    return found == values_.end() ? std::string() : std::move(values_.extract(found).mapped());
}

std::vector<std::string> ZooSettings::take_list(std::string_view name) {
    const std::string value = take(name);
    std::vector<std::string> items;
    std::string_view rest = value;
    for (skip_any(rest, ", \t"); !rest.empty(); skip_any(rest, ", \t")) {
        items.emplace_back(rest.substr(0, rest.find_first_of(", \t")));
        rest.remove_prefix(items.back().size());
    }
    return items;
}

bool ZooSettings::take_switch(std::string_view name) {
    const std::string value = take(name);
    const auto is_on = switch_in(value);
    if (!is_on && !value.empty()) refuse(name, "must be true or false, not \"" + value + '"');
    return is_on.value_or(false);
}

std::string ZooSettings::take_lines(std::string_view prefix) {
    std::string lines;
    for (auto at = values_.lower_bound(prefix);
         at != values_.end() && at->first.starts_with(prefix); at = values_.erase(at)) {
        lines += at->first + '=' + at->second + '\n';
    }
    return lines;
}

void ZooSettings::take_ms(std::string_view name, Duration& into) {
    const auto found = values_.find(name);
    if (found == values_.end() || found->second == "-1") return void(take(name));
    std::uint32_t ms = 0;
    take(name, ms);
    into = std::chrono::milliseconds(ms);
}

void ZooSettings::refuse(std::string_view name, const std::string& why) {
    if (!problem_) problem_ = Error{ErrorCode::bad_argument, std::string(name) + ' ' + why};
}

std::optional<bool> switch_in(std::string_view value) {
    const std::string word = in_lower_case(value);
    if (word == "true" || word == "yes") return true;
    if (word == "false" || word == "no") return false;
    return std::nullopt;
}

std::string in_lower_case(std::string_view text) {
    return boost::to_lower_copy(std::string(text));
}

}  // namespace quorate::apps
