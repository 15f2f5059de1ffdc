// Translates the C++ option names in the library's messages (`MemberOptions::listen`) into the
// corresponding command-line options (`--listen`). Performs no I/O.
#pragma once

#include <string>

namespace quorate::apps {

/// Returns `message` with C++ option names replaced by their command-line or zoo.cfg names. A name
/// that has none is left unchanged.
std::string translate_option_names(std::string message);

/// Returns an error message with its option names translated, and with any overlong argument that
/// it repeats shortened.
std::string message_for_user(const std::string& message);

}  // namespace quorate::apps
