// The settings of a zoo.cfg, which is a property file of Java's. They are taken one by one, and
// what is left over was not understood.
//
//   ZooSettings settings(text);
//   settings.take("clientPort", port);
//   if (settings.problem()) …
#pragma once

#include <charconv>
#include <functional>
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

    /// NAME=VALUE, NAME: VALUE or NAME VALUE, and the last of a name holds. A backslash makes the
    /// next character plain, continues the line, or begins an escape \uXXXX.
    explicit ZooSettings(std::string_view text);

    bool has(std::string_view name) const { return values_.contains(name); }
    /// Those that nobody has taken.
    const Values& rest() const { return values_; }

    /// Returns the value in the file, taken or not, or null if the file has no such setting.
    const std::string* find_in_file(std::string_view name) const;
    /// Returns the names that the file sets more than once, to different values.
    const std::set<std::string>& overridden() const { return overridden_; }

    /// Empty: it isn't there.
    std::string take(std::string_view name);
    /// Between commas, without blanks.
    std::vector<std::string> take_list(std::string_view name);
    /// False: it isn't there.
    bool take_switch(std::string_view name);
    /// All whose names begin so, as lines NAME=VALUE.
    std::string take_lines(std::string_view prefix);
    // These leave `into` as it is where the setting isn't there.
    template <class Number>
    void take(std::string_view name, Number& into) {
        const std::string text = take(name);
        if (text.empty()) return;
        // Apache's own documents give jute.maxbuffer so.
        const bool is_hex = text.starts_with("0x");
        const char* const last = text.data() + text.size();
        const auto [end, error] =
            std::from_chars(text.data() + (is_hex ? 2 : 0), last, into, is_hex ? 16 : 10);
        if (error != std::errc() || end != last) refuse(name, "is no number that fits: " + text);
    }
    /// -1 stands for the default.
    void take_ms(std::string_view name, Duration& into);

    /// The file can't be obeyed. The first reason is kept.
    void refuse(std::string_view name, const std::string& why);
    const std::optional<Error>& problem() const { return problem_; }

private:
    Values values_;
    Values in_file_;
    std::set<std::string> overridden_;
    std::optional<Error> problem_;
};

/// Nothing: it is none of true, yes, false and no, in any case.
std::optional<bool> switch_in(std::string_view value);
std::string in_lower_case(std::string_view text);

}  // namespace quorate::apps
