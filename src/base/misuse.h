// Reports API misuse by the application. The process aborts, as after a failed QUORATE_CHECK, but
// the message describes the application's mistake rather than a library bug. Thread-safe.
#pragma once

#include <string>

namespace quorate::base {

/// Calls the handler installed by set_check_handler(), if any, then prints `what` and aborts.
/// `where` names the misused part of the API.
[[noreturn]] void misused(const std::string& where, const std::string& what);

}  // namespace quorate::base
