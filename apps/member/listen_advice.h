// Warns about a listen address that is valid but probably unintended. Thread-safe; never blocks.
#pragma once

#include <optional>
#include <string>

#include "quorate/spec.h"

namespace quorate::apps {

/// Returns a warning if the host name in --listen resolved to a loopback address, as a machine's
/// own name does on Debian. Other hosts then cannot reach `endpoint`, the address that this member
/// advertises. Returns nullopt if --advertise is set, or if --listen is `localhost`, `*`, a numeric
/// address or an interface, because the address is then intended.
std::optional<std::string> find_unwanted_loopback(const MemberOptions& member,
                                                  const std::string& endpoint);

}  // namespace quorate::apps
