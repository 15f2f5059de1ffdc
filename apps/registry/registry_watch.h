// `quorate registry watch`: asks again and again how a node is, and tells what has changed.
#pragma once

#include <string>

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

/// Until the reader of standard output is gone. An error if nobody answers the first time.
Result<> watch_node(Inspector& inspector, const InspectCommandOptions& options,
                    const std::string& path);

}  // namespace quorate::apps
