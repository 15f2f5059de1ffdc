// Detects text that a shell or systemd would expand. Quorate expands nothing, so its parsers reject
// such a value instead of misreading it. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::apps {

/// Returns the first part of `value` that looks like a leading ~, $VARIABLE, ${VARIABLE},
/// $(COMMAND), `COMMAND` or a systemd specifier such as %H. Returns nullopt if there is none.
std::optional<std::string> find_expansion(std::string_view value);

}  // namespace quorate::apps
