// Describes the budgets in a registry for the status and the metrics.
#pragma once

#include <vector>

#include "quorate/budget_status.h"
#include "registry/registry.h"

namespace quorate::group::budget {

/// Lists the budgets that have a holder, sorted by path. Reuses the memory of `budgets`.
void describe_budgets(const registry::Registry& registry, std::vector<BudgetStatus>& budgets);

}  // namespace quorate::group::budget
