// Parses and validates the values of command-line options. For an invalid value, these functions
// throw Unusable with a message that names the option.
#pragma once

#include <boost/program_options.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "quorate/spec.h"

namespace quorate::apps {

struct Values {
    const boost::program_options::variables_map& map;

    bool has(const std::string& option) const { return map.count(option) > 0; }
    /// Returns whether the user has stated the option, so that its value is no default.
    bool is_given(const std::string& option) const {
        return has(option) && !map[option].defaulted();
    }
    /// Returns the value of a switch, or false if the subcommand lacks it.
    bool is_on(const std::string& option) const { return has(option) && map[option].as<bool>(); }
    std::string text(const std::string& option) const { return map[option].as<std::string>(); }
};

/// Throws Unusable with the message "--OPTION WHAT".
[[noreturn]] void refuse(const std::string& option, const std::string& what);
/// Throws Unusable with the message of `problem`, if there is one.
void refuse_problem(const std::optional<Error>& problem);

/// Returns the value of `option`, which must be an integer from `low` to `high`.
std::uint64_t number_in(const Values& values, const std::string& option, std::uint64_t low,
                        std::uint64_t high);
/// Like number_in(), for a duration in milliseconds. The default range is 1 ms to one year.
Duration milliseconds_in(const Values& values, const std::string& option, std::uint64_t low = 1,
                         std::uint64_t high = std::uint64_t{365} * 24 * 3600 * 1000);
/// Returns the values that `option` accepts, or an empty list if it has no fixed set of values.
std::vector<std::string> choices_of(const std::string& option);
/// Returns the value of `option`, which must be in choices_of(option).
std::string choice_in(const Values& values, const std::string& option);

}  // namespace quorate::apps
