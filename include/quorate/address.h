// address() completes a partial address to a HOST:PORT at which others can reach this machine.
//
//   quorate::address();                 // "10.0.0.7:36521": this machine and a free port
//   quorate::address("8080");           // "10.0.0.7:8080"; ":8080" is the same
//   quorate::address("192.168.*");      // "192.168.1.7:40113": a local address that matches
//   quorate::address("pi-7");           // "pi-7:39871"; host names are not resolved
//
// If the machine has several addresses, the one on its outbound route is preferred, and IPv4 is
// preferred to IPv6. The port is not reserved, so start listening on it immediately.
#pragma once

#include <string>

#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// Returns `part` completed to HOST:PORT. Any thread may call it. Errors: bad_argument (`part` is
/// invalid or matches no local address), cannot_bind (no free port), not_permitted (out of file
/// descriptors).
Result<std::string> address(const std::string& part = {});

}  // namespace quorate
