#include "apps/common/budget_output.h"

#include <utility>

namespace quorate::apps {

nlohmann::ordered_json describe_budgets(const InspectedStatus& inspected) {
    auto all = nlohmann::ordered_json::array();
    for (const BudgetStatus& budget : inspected.budgets) {
        auto holders = nlohmann::ordered_json::array();
        for (const health::Holder& holder : health::holders_of(budget, inspected.status)) {
            holders.push_back({{"name", holder.name},
                               {"want", holder.want},
                               {"share", holder.share},
                               {"hung", holder.hung},
                               {"gone", holder.gone},
                               {"silent", holder.silent}});
            if (!holder.problem.empty()) holders.back()["problem"] = holder.problem;
        }
        all.push_back({{"path", budget.path},
                       {"total", budget.total},
                       {"requested_total", budget.requested_total},
                       {"floor", budget.floor},
                       {"floors", budget.floors},
                       {"holders", std::move(holders)}});
    }
    return all;
}

std::string readable_budget(const BudgetStatus& budget) {
    std::string text = budget.path + ": total " + std::to_string(budget.total) + ", " +
                       std::to_string(budget.floors) + " floors of " + std::to_string(budget.floor);
    if (budget.requested_total == budget.total) return text;
    text += ", falling to " + std::to_string(budget.requested_total);
    const char* separator = ", delayed by ";
    for (const HolderStatus& holder : budget.holders) {
        if (holder.hung && holder.share > budget.floor)
            text += std::exchange(separator, ", ") + holder.name;
    }
    return text;
}

std::string readable_holder(const health::Holder& holder) {
    if (!holder.problem.empty()) return holder.name + ": gets nothing: " + holder.problem;
    const std::string text = holder.name + ": share " + std::to_string(holder.share) + ", wants " +
                             std::to_string(holder.want);
    if (holder.hung) return text + ", hung";
    return text + (holder.silent ? ", silent" : holder.gone ? ", gone" : "");
}

}  // namespace quorate::apps
