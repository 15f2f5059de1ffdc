// Queries a member's peers for `quorate status`, because no member sees another one's disk, clock
// or network paths.
#pragma once

#include <string>
#include <vector>

#include "health/diagnosis.h"

namespace quorate::apps {

/// Queries up to 16 peers of `member` in parallel, for at most 0.5 s, and appends their own
/// findings. Returns a line that counts the peers that were not checked, or an empty string.
std::string diagnose_peers(const InspectedStatus& member, InspectorOptions options,
                           std::vector<health::Finding>& findings);

}  // namespace quorate::apps
