// Reports zoo.cfg values that use a syntax which Java properties lack: variables, quotes and
// trailing comments. Such text would silently become part of a path, an address or a digest.
#pragma once

#include <string>
#include <vector>

#include "apps/serve/zoo_settings.h"

namespace quorate::apps {

/// Records an error in `settings` for the first such path or address, and returns warnings about
/// the whitelist and the super digest. Passwords and unused settings are exempt, as are characters
/// that follow a backslash, and a path that exists as written, because it may hold data. Must be
/// called before any setting is consumed.
std::vector<std::string> check_foreign_syntax(ZooSettings& settings);

}  // namespace quorate::apps
