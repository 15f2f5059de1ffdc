// `quorate registry import`: creates and updates registry nodes from standard input, which has the
// format that `export` writes.
#pragma once

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

Result<> import_nodes(Inspector& inspector, const InspectCommandOptions& options);

}  // namespace quorate::apps
