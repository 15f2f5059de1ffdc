// Offers the rows of support/option_table.h as command-line options, and reads their values.
#pragma once

#include <string_view>

#include "apps/common/option_values.h"

namespace quorate::apps {

/// Adds the option `name` with the table's default, and with the table's help if `help` is empty.
void add_table_option(boost::program_options::options_description& described, std::string_view name,
                      std::string_view help = {});
/// Adds all options that the table lists under the heading `section`.
void add_table_section(boost::program_options::options_description& described,
                       std::string_view section);

/// Stores each option of the table that the user has given, and leaves the other fields unchanged.
/// Throws Unusable if a value is invalid, or if the security options do not fit together.
void take_table_options(const Values& values, GroupSpec& spec, MemberOptions& member);

}  // namespace quorate::apps
