// Values of options, read and checked. What is wrong throws Unusable, with a sentence that names
// the option.
#pragma once

#include <boost/program_options.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "quorate/spec.h"

namespace quorate::apps {

struct Values {
    const boost::program_options::variables_map& map;

    bool has(const std::string& option) const { return map.count(option) > 0; }
    std::string text(const std::string& option) const { return map[option].as<std::string>(); }
};

[[noreturn]] void refuse(const std::string& option, const std::string& what);

/// A whole number from `low` to `high`.
std::uint64_t number_in(const Values& values, const std::string& option, std::uint64_t low,
                        std::uint64_t high);
/// 1 ms to a year.
Duration milliseconds_in(const Values& values, const std::string& option);
/// The words that an option takes, where they are few; else none.
const std::vector<std::string>& choices_of(const std::string& option);
/// One of them.
std::string choice_in(const Values& values, const std::string& option);

}  // namespace quorate::apps
