// `quorate registry rm --recursive`: a node with everything below it.
#pragma once

#include <string>

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

/// What others put there meanwhile goes, too. The root itself stays. Errors: no_node, and those of
/// a change.
Result<> remove_with_all_below(Inspector& inspector, const InspectCommandOptions& options,
                               const std::string& path);

}  // namespace quorate::apps
