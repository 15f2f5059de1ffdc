// `quorate registry rm --recursive`: removes a node and all its descendants.
#pragma once

#include <string>

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

/// Removes the subtree at `path`. If other clients change the subtree in the meantime, reads it
/// again and retries, for up to 100 attempts. The root node `/` is never removed. Returns no_node
/// if `path` does not exist, or the error of a failed read or change.
Result<> remove_with_all_below(Inspector& inspector, const InspectCommandOptions& options,
                               const std::string& path);

}  // namespace quorate::apps
