// What to say of an address to listen on that works, and yet is not what somebody wanted. Any
// thread; never blocks.
#pragma once

#include <optional>
#include <string>

#include "quorate/spec.h"

namespace quorate::apps {

/// A sentence where --listen names a host whose name stands for the loopback here, as Debian has it
/// for a machine's own name: then no other host reaches `endpoint`, which the others are told.
/// Nothing for `localhost`, digits and interfaces: there it is meant.
std::optional<std::string> find_unwanted_loopback(const MemberOptions& member,
                                                  const std::string& endpoint);

}  // namespace quorate::apps
