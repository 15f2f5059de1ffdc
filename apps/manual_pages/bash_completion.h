// Tab completion for bash, made of the tables that --help prints. Pure.
#pragma once

#include <string>

namespace quorate::apps {

/// A script for /usr/share/bash-completion/completions.
std::string bash_completion();

}  // namespace quorate::apps
