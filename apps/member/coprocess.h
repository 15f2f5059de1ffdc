// Detects whether another process drives this one through its standard input.
#pragma once

#include <string>

namespace quorate::apps {

/// Returns true if an ancestor holds the other end of standard input. Only ancestors that were
/// started with `variable` (NAME=VALUE) count, which leaves out the service manager that set it.
/// Returns false where /proc does not show that.
bool is_coprocess_within(const std::string& variable);

}  // namespace quorate::apps
