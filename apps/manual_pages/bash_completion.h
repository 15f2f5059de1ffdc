// Generates the bash completion script from the same tables as --help. Performs no I/O.
#pragma once

#include <string>

namespace quorate::apps {

/// Returns the script. It is installed in share/bash-completion/completions under the install
/// prefix.
std::string bash_completion();

}  // namespace quorate::apps
