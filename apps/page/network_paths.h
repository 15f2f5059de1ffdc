// Builds the page's table of network paths from the members' reports.
#pragma once

#include <vector>

#include "apps/common/event_output.h"
#include "apps/page/sample.h"

namespace quorate::apps::page {

/// Returns the fields `paths` and `paths_left_out` of /data, given one sample per member.
Json describe_paths(const std::vector<const StatusSample*>& members);

}  // namespace quorate::apps::page
