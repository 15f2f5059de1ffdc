// `quorate registry watch`: polls a node and prints an event whenever it has changed.
#pragma once

#include <string>

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

/// Watches `path` until standard output is closed. Returns an error only if the initial queries
/// fail. Later failures are reported by the events `silent` and `answers`.
Result<> watch_node(Inspector& inspector, const InspectCommandOptions& options,
                    const std::string& path);

}  // namespace quorate::apps
