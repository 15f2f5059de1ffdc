// Turns findings (health/diagnosis.h) into the verdict that `quorate status` and the page show.
#pragma once

#include <string>
#include <vector>

#include "apps/common/event_output.h"
#include "apps/common/screen.h"
#include "health/diagnosis.h"

namespace quorate::apps {

/// Returns the fields `health`, `headline` and `problems`. Critical problems come first. Findings
/// of one kind and next step form one problem, and all text is escaped.
Json describe_verdict(std::vector<health::Finding> findings);
/// Returns the same as lines of `quorate status`.
std::string readable_verdict(std::vector<health::Finding> findings, const Screen& screen);

}  // namespace quorate::apps
