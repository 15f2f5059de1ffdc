// Translates the C++ option names in the library's messages (`MemberOptions::listen`) into the
// corresponding command-line options (`--listen`). Performs no I/O.
#pragma once

#include <string>

namespace quorate::apps {

/// Returns `message` with each C++ option name replaced by its command-line or zoo.cfg name.
std::string translate_option_names(std::string message);

}  // namespace quorate::apps
