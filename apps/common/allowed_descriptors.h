// Raises this process's limit on open file descriptors (RLIMIT_NOFILE). Every connection to a peer
// or a client needs descriptors.
#pragma once

#include <optional>
#include <string>

namespace quorate::apps {

/// Raises the soft limit to `wanted`, or to the hard limit if that is lower. A soft limit that is
/// already higher is kept. Returns an error message if the resulting limit is too low to run a
/// member, and nullopt otherwise.
std::optional<std::string> allow_descriptors(unsigned long wanted);

}  // namespace quorate::apps
