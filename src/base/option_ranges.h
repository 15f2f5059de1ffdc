// Checks a member's options against the ranges in support/option_table.h.
#pragma once

#include <optional>

#include "quorate/spec.h"

namespace quorate::base {

/// Returns an error that names the first field outside its range, or nullopt if there is none.
std::optional<Error> find_out_of_range(GroupSpec spec);
std::optional<Error> find_out_of_range(MemberOptions member);

}  // namespace quorate::base
