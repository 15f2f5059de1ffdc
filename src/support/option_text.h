// Sets a member's options from text, for command lines, configuration files, URLs and C strings.
#pragma once

#include <algorithm>
#include <cctype>
#include <utility>

#include "support/number.h"
#include "support/option_table.h"
#include "support/safe_text.h"

namespace quorate::support {

/// Returns the parts of `text` between the separators. An empty text has one empty part.
inline std::vector<std::string> split_at(char separator, std::string_view text) {
    std::vector<std::string> parts(1);
    for (const char character : text) {
        if (character == separator) parts.emplace_back();
        if (character != separator) parts.back() += character;
    }
    return parts;
}

/// Returns the name in lower case, with hyphens and without "--": `--Max_Voters` is `max-voters`.
inline std::string plain_option_name(std::string_view written) {
    std::string name(written.substr(written.starts_with("--") ? 2 : 0));
    for (char& c : name)
        c = c == '_' ? '-' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    return name;
}

/// Returns the text that sets the option to `number`, rounded up to the text's unit.
inline std::string number_text(const Option& option, std::int64_t number) {
    if (number == option.special && !option.word.empty()) return std::string(option.word);
    std::size_t power = 0;
    for (; option.unit == OptionUnit::bytes && number != 0 && number % 1024 == 0 && power < 3;
         ++power)
        number /= 1024;
    return std::to_string((number + option.scale() - 1) / option.scale()) +
           std::string(power > 0 ? 1 : 0, " KMG"[power]);
}

inline std::string range_text(const Option& option) {
    const auto [min, max] = option.range;
    return number_text(option, min) +
           (max == OptionRange::unbounded ? " or more" : " to " + number_text(option, max));
}

/// Returns a description of the option's valid texts, such as "an integer from 0 to 63".
inline std::string expected_text(const Option& option) {
    if (option.holds<bool>()) return "true or false";
    if (option.holds<LogLevels>()) return "LEVEL or MODULE=LEVEL,...";
    if (option.holds<std::vector<int>>())
        return "a list of numbers from " + range_text(option) + ", such as 0,2-3";
    if (option.unit == OptionUnit::directory) return "the path of a directory";
    if (option.is_path()) return "the path of a file";
    std::string text;
    if (!option.choices.empty()) {
        for (const std::string& choice : split_at('|', option.choices))
            text += (text.empty() ? "one of " : ", ") + choice;
    } else if (option.holds<std::string, std::vector<std::string>>()) {
        text = "a text";
    } else {
        text = (option.range.max == OptionRange::unbounded ? "an integer, " : "an integer from ") +
               range_text(option);
        if (option.unit == OptionUnit::milliseconds) text += " (in ms)";
        if (option.unit == OptionUnit::bytes) text += ", which may end in K, M or G";
    }
    return option.word.empty() ? text : text + ", or " + std::string(option.word);
}

/// Returns the number that `text` states, or nullopt if it is malformed or out of range.
inline std::optional<std::int64_t> parse_option_number(const Option& option,
                                                       std::string_view text) {
    if (text.empty() || text.starts_with('-')) return std::nullopt;
    if (text == option.word) return option.special;
    if (option.holds<bool>()) {
        const auto words = split_at('|', "false|true|0|1|no|yes|off|on");
        const auto found = std::find(words.begin(), words.end(), plain_option_name(text));
        if (found == words.end()) return std::nullopt;
        return (found - words.begin()) % 2;
    }
    if (!option.choices.empty()) {
        const auto words = split_at('|', option.choices);
        const auto found = std::find(words.begin(), words.end(), text);
        if (found == words.end()) return std::nullopt;
        return found - words.begin();
    }
    std::int64_t scale = option.scale();
    if (const std::size_t power = std::string_view("KMG").find(text.back());
        option.unit == OptionUnit::bytes && power != std::string_view::npos) {
        scale = std::int64_t{1024} << (10 * power);
        text.remove_suffix(1);
    }
    const auto number = parse_number<std::int64_t>(text);
    if (!number || *number > option.range.max / scale || *number * scale < option.range.min)
        return std::nullopt;
    return *number * scale;
}

/// Appends the numbers of a text such as "0,2-3" to `list`. Returns false if it is invalid.
inline bool parse_option_list(const Option& option, std::string_view text, std::vector<int>& list) {
    for (const std::string& part : split_at(',', text)) {
        const auto ends = split_at('-', part);
        const auto first = parse_option_number(option, ends.front());
        const auto last = parse_option_number(option, ends.back());
        if (ends.size() > 2 || !first || !last || *first > *last) return false;
        for (auto number = static_cast<int>(*first); number <= *last; ++number) {
            if (std::find(list.begin(), list.end(), number) == list.end()) list.push_back(number);
        }
    }
    return true;
}

/// Sets one option, or appends to its list. Returns an error that calls the option `name` if `text`
/// is invalid, and the library's error if it names an unusable file.
inline std::optional<Error> set_option(OptionTarget target, const Option& option,
                                       const std::string& name, const std::string& text) {
    const OptionValue value = option.field.in(target);
    bool is_valid = true;
    if (const auto* string = std::get_if<std::string*>(&value)) {
        Result<std::string> content = text == option.word ? std::string() : text;
        if (option.unit == OptionUnit::key_file) content = load_secret_key(text);
        if (option.unit == OptionUnit::token_file) content = load_token(text);
        if (!content) return content.error();
        **string = *content;
    } else if (const auto* strings = std::get_if<std::vector<std::string>*>(&value)) {
        (*strings)->push_back(text);
    } else if (const auto* numbers = std::get_if<std::vector<int>*>(&value)) {
        is_valid = parse_option_list(option, text, **numbers);
    } else if (const auto* levels = std::get_if<LogLevels*>(&value)) {
        const auto parsed = parse_log_levels(text);
        if (!parsed)
            return Error{ErrorCode::bad_argument, name + " is invalid: " + parsed.error().message};
        **levels = *parsed;
    } else if (const auto* timing = std::get_if<Timing*>(&value)) {
        const auto profile = find_timing(text);
        is_valid = profile.has_value();
        if (profile) **timing = *profile;
    } else {
        const auto number = parse_option_number(option, text);
        is_valid = number.has_value();
        if (number) store_number(value, *number);
    }
    if (is_valid) return std::nullopt;
    return Error{ErrorCode::bad_argument,
                 name + " must be " + expected_text(option) + ", not \"" + excerpt(text) + '"'};
}

/// Names as the user has written them, each with its text.
using GivenOptions = std::vector<std::pair<std::string, std::string>>;

/// Sets the given options and those that they imply, and skips names that the table lacks. Returns
/// the first error. Rules that relate several fields are left to find_problem().
inline std::optional<Error> set_options(OptionTarget target, const GivenOptions& given) {
    RealTime& real_time = target.member->real_time;
    bool states_policy = false;
    for (const Option& option : option_table) {
        for (const auto& [name, text] : given) {
            if (option.name.empty() || plain_option_name(name) != option.name) continue;
            // An empty path is probably an unset variable, which must not disable storage or keys.
            if (text.empty() && option.unit == OptionUnit::directory)
                return Error{ErrorCode::bad_argument, name + " must not be empty"};
            if (auto problem = set_option(target, option, name, text)) return problem;
            target.spec->durable |= option.name == "data-dir";
            states_policy |= option.name == "rt-policy";
        }
    }
    if (real_time.group.priority != 0 && !states_policy) real_time.group.policy = Scheduling::fifo;
    real_time.action = real_time.group;
    return std::nullopt;
}

}  // namespace quorate::support
