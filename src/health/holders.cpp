#include "health/holders.h"

#include <algorithm>

#include "support/reserved_properties.h"

namespace quorate::health {

std::string silent_budgets(const MemberInfo& member) {
    const auto mark =
        std::ranges::find(member.properties, support::silent_property, &Property::name);
    return mark != member.properties.end() && member.alive ? mark->value : "";
}

std::vector<Holder> holders_of(const BudgetStatus& budget, const GroupStatus& group) {
    // Each record shows a floor, but a successor takes over the floor of the process it replaces.
    std::int64_t excess = std::ranges::count(budget.holders, "", &HolderStatus::problem) -
                          std::int64_t{budget.floors};
    const auto is_replaced = [&](const HolderStatus& holder) {
        const auto runs = [&](const MemberInfo& it) { return it.alive && it.name == holder.name; };
        return holder.gone || std::ranges::none_of(group.members, runs) ||
               std::ranges::count(budget.holders, holder.name, &HolderStatus::name) > 1;
    };
    std::vector<Holder> all;
    for (HolderStatus holder : budget.holders) {
        if (excess > 0 && budget.floor > 0 && holder.problem.empty() && is_replaced(holder)) {
            holder.share -= std::min(holder.share, budget.floor);
            --excess;
        }
        const auto former = std::ranges::find_if(all, [&](const Holder& each) {
            // A member of 0.5.0 cannot read the names in sealed records.
            return !each.name.empty() && each.name == holder.name && each.problem == holder.problem;
        });
        if (former != all.end()) {
            holder.share += std::min(former->share, ~holder.share);
            holder.want += former->gone ? 0 : std::min(former->want, ~holder.want);
            holder.hung |= former->hung;
            holder.gone &= former->gone;
            all.erase(former);
        }
        all.push_back({std::move(holder)});
    }
    for (const MemberInfo& member : group.members) {
        if (silent_budgets(member).find('"' + budget.path + '"') == std::string::npos) continue;
        if (std::ranges::count(all, member.name, &Holder::name) == 0)
            all.push_back({{.name = member.name, .share = excess++ < 0 ? budget.floor : 0}});
        std::ranges::find(all, member.name, &Holder::name)->silent = true;
    }
    return all;
}

}  // namespace quorate::health
