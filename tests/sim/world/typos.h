// Draws mistyped options for one member.
#pragma once

#include <string>

#include "base/random.h"
#include "quorate/spec.h"

namespace quorate::sim {

// Both functions change one option, and return a description of the change. The result passes the
// library's validation, because a process with invalid options never starts.

std::string mistype_spec(base::Random& random, GroupSpec& spec);
std::string mistype_option(base::Random& random, GroupSpec& spec, MemberOptions& member);

}  // namespace quorate::sim
