// The command-line options for a member's configurable limits (docs/reference/limits.md).
#pragma once

#include "apps/common/option_values.h"

namespace quorate::apps {

void add_limit_options(boost::program_options::options_description& described);

/// Sets the limits that `values` holds, and leaves the others unchanged. Throws Unusable if one is
/// malformed or outside the library's range.
void take_limits(const Values& values, MemberOptions& member);

}  // namespace quorate::apps
