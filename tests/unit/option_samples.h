// Sample values for the tests that set every row of support/option_table.h through one interface.
#pragma once

#include <cmath>

#include "support/option_text.h"

namespace quorate::samples {

template <class T>
std::string shown(const T& value) {
    if constexpr (std::is_same_v<T, std::string>) {
        return value;
    } else if constexpr (std::is_same_v<T, double>) {
        return shown(std::llround(value * 1e6));
    } else if constexpr (std::is_scalar_v<T>) {
        return std::to_string(static_cast<std::int64_t>(value));
    } else if constexpr (std::is_same_v<T, Duration>) {
        return shown(value.count());
    } else if constexpr (std::is_same_v<T, Timing>) {
        return shown(value.heartbeat);
    } else if constexpr (requires { value.has_value(); }) {
        return value ? shown(*value) : "-1";
    } else {
        std::string all;
        for (const auto& each : value) all += shown(each);
        return all;
    }
}

/// Returns the value of the option's field as text. A number has the units of the C interface.
inline std::string value_of(const support::Option& option, GroupSpec spec, MemberOptions member) {
    return std::visit([](auto* field) { return shown(*field); }, option.field.in({&spec, &member}));
}

struct Sample {
    std::string text;
    std::string stored;                       ///< what value_of() must then return
    std::optional<std::int64_t> number = {};  ///< the same value for quorate_options_set_int()
};

/// Returns each choice, or both ends of the range. Returns nothing for the path of a secret.
inline std::vector<Sample> valid_samples(const support::Option& option) {
    using support::OptionUnit;
    if (option.is_path() && option.unit != OptionUnit::directory) return {};
    if (option.holds<bool>()) return {{"true", "1", 1}, {"false", "0", 0}};
    if (option.holds<LogLevels>()) return {{"trace", "5555"}, {"raft=info", "0300"}};
    if (option.holds<Timing>()) return {{"rt", "5000000"}, {"wan", "250000000"}};
    std::vector<Sample> all;
    if (option.holds<std::string, std::vector<std::string>>()) {
        all.push_back({"/some/text", "/some/text"});
        if (!option.word.empty()) all.push_back({std::string(option.word), ""});
    } else if (!option.choices.empty()) {
        for (const std::string& choice : support::split_at('|', option.choices))
            all.push_back({choice, std::to_string(all.size())});
        if (!option.word.empty()) all.push_back({std::string(option.word), shown(option.special)});
    } else {
        const std::int64_t scale = option.unit == OptionUnit::milliseconds   ? 1'000'000
                                   : option.unit == OptionUnit::microseconds ? 1'000
                                                                             : 1;
        const bool is_bounded = option.range.max != support::OptionRange::unbounded;
        for (const std::int64_t units :
             {(option.range.min + scale - 1) / scale, is_bounded ? option.range.max / scale : 99})
            all.push_back({shown(units), shown(units * scale), units * scale});
        if (!option.word.empty())
            all.push_back({std::string(option.word), shown(option.special), option.special});
    }
    return all;
}

}  // namespace quorate::samples
