// `quorate registry import`: makes a group's registry hold what standard input has, as `export`
// wrote it.
#pragma once

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

Result<> import_nodes(Inspector& inspector, const InspectCommandOptions& options);

}  // namespace quorate::apps
