// Formats the status of budgets for `quorate status` and the page.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "health/holders.h"
#include "quorate/inspector.h"

namespace quorate::apps {

nlohmann::ordered_json describe_budgets(const InspectedStatus& inspected);
/// Returns one line without the holders. It names those that delay a lower total.
std::string readable_budget(const BudgetStatus& budget);
std::string readable_holder(const health::Holder& holder);

}  // namespace quorate::apps
