// How many file descriptors this process may have: a link between members takes some, and so does
// each client.
#pragma once

#include <optional>
#include <string>

namespace quorate::apps {

/// Raises the limit to `wanted`, or as far as it may go. Returns what is wrong if it is too low for
/// any member.
std::optional<std::string> allow_descriptors(unsigned long wanted);

}  // namespace quorate::apps
