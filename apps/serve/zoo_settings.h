// Parses a zoo.cfg, which is a Java properties file. Each take function consumes the settings that
// it reads, so the settings that remain at the end are the unknown ones.
//
//   ZooSettings settings(text);
//   settings.take("clientPort", port);
//   if (settings.problem()) …
#pragma once

#include <charconv>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::apps {

class ZooSettings {
public:
    using Values = std::map<std::string, std::string, std::less<>>;

    /// Parses lines of the form NAME=VALUE, NAME: VALUE or NAME VALUE. If a name is repeated, the
    /// last value wins. A backslash escapes the next character, continues the line, or begins
    /// \uXXXX.
    explicit ZooSettings(std::string_view text);

    bool has(std::string_view name) const { return values_.contains(name); }
    /// Returns the settings that have not been consumed yet.
    const Values& rest() const { return values_; }

    /// Returns the value in the file, consumed or not, or null if the file has no such setting.
    const std::string* find_in_file(std::string_view name) const;
    /// Returns the value of a setting in the file, with a dash for each escaped character and a
    /// line feed for each continuation.
    const std::string& masked_value(const std::string& name) const { return masked_.at(name); }
    /// Returns the names that the file sets more than once, to different values.
    const std::set<std::string>& overridden() const { return overridden_; }

    /// Consumes a setting and returns its value, or an empty string if it is missing.
    std::string take(std::string_view name);
    /// Consumes a setting and returns its items, which are separated by commas or whitespace.
    std::vector<std::string> take_list(std::string_view name);
    /// Consumes a boolean setting and returns its value, or false if it is missing or empty. For an
    /// invalid value, records an error in problem() and returns false.
    bool take_switch(std::string_view name);
    /// Consumes all settings whose names start with `prefix`, and returns them as NAME=VALUE lines.
    std::string take_lines(std::string_view prefix);
    /// Consumes a numeric setting and stores it in `into`. Leaves `into` unchanged if the setting
    /// is missing or empty. Records an error in problem() if the value is invalid.
    template <class Number>
    void take(std::string_view name, Number& into) {
        const std::string text = take(name);
        if (text.empty()) return;
        // Accept hexadecimal too, because Apache ZooKeeper's documentation uses it for
        // jute.maxbuffer.
        const bool is_hex = text.starts_with("0x");
        const char* const last = text.data() + text.size();
        const auto [end, error] =
            std::from_chars(text.data() + (is_hex ? 2 : 0), last, into, is_hex ? 16 : 10);
        if (error != std::errc() || end != last) {
            refuse(name, "must be a whole number from 0 to " +
                             std::to_string(std::numeric_limits<Number>::max()) + ", not \"" +
                             text + '"');
        }
    }
    /// Consumes a duration in milliseconds and stores it in `into`. Leaves `into` unchanged if the
    /// setting is missing or -1. An empty value counts as 0. Records an error in problem() if the
    /// value is invalid.
    void take_ms(std::string_view name, Duration& into);

    /// Records an error in problem(), unless it already holds one. The message is `name`, a space
    /// and `why`.
    void refuse(std::string_view name, const std::string& why);
    const std::optional<Error>& problem() const { return problem_; }

private:
    Values values_;
    Values in_file_;
    Values masked_;
    std::set<std::string> overridden_;
    std::optional<Error> problem_;
};

/// Parses true, yes, false or no, ignoring case. Returns std::nullopt for any other value.
std::optional<bool> switch_in(std::string_view value);
std::string in_lower_case(std::string_view text);

}  // namespace quorate::apps
