// Generates the bash completion script from the same tables as --help. Performs no I/O.
#pragma once

#include <string>

namespace quorate::apps {

/// Returns the script, which is installed in /usr/share/bash-completion/completions.
std::string bash_completion();

}  // namespace quorate::apps
