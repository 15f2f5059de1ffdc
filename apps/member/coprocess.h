// Detects whether another process drives this one through its standard input.
#pragma once

#include <string>

namespace quorate::apps {

/// Returns true if an ancestor process holds the other end of standard input. The search goes up
/// from the parent, and stops at the first ancestor whose initial environment lacks `variable`
/// (NAME=VALUE). This excludes the service manager that set the variable. Returns false if /proc
/// does not provide this information.
bool is_coprocess_within(const std::string& variable);

}  // namespace quorate::apps
