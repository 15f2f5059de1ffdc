// Lists a budget's holders as operators know them: by name, and not by process.
#pragma once

#include <string>
#include <vector>

#include "quorate/budget_status.h"
#include "quorate/events.h"

namespace quorate::health {

struct Holder : HolderStatus {
    bool silent = false;
};

/// Returns the quoted paths of the member's budgets if its component is silent, or an empty string.
std::string silent_budgets(const MemberInfo& member);

/// Returns one element per name and problem. The share of a restarted holder includes what its
/// former process still claims, and one floor. A holder that component_timeout has removed from the
/// budget is listed too.
std::vector<Holder> holders_of(const BudgetStatus& budget, const GroupStatus& group);

}  // namespace quorate::health
