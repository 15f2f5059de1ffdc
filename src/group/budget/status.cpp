#include "group/budget/status.h"

#include <algorithm>

#include "base/text.h"
#include "group/budget/layout.h"
#include "registry/path.h"
#include "wire/frame.h"

namespace quorate::group::budget {

namespace {

constexpr std::size_t max_listed_text = 256;

/// Any client can write these nodes, but a status must hold only short, printable text.
void assign_printable(std::string& to, std::string_view text) {
    if (text.size() <= max_listed_text && base::count_printable(text)) {
        to = text;
    } else {
        to = base::quote_for_log(text, max_listed_text / 4);
    }
}

void describe_holders(const State& state, std::size_t most, std::vector<HolderStatus>& holders) {
    std::size_t count = 0;
    for (const Holder& holder : state.holders) {
        if (!holder.version || count == most) continue;
        if (count == holders.size()) holders.emplace_back();
        HolderStatus& status = holders[count++];
        assign_printable(status.name, holder.name);
        status.want = holder.want;
        status.share = sum_of(state.terms->floor, holder.claim);
        status.hung = holder.is_hung && holder.is_present;
        status.gone = !holder.is_present;
    }
    holders.resize(count);
}

}  // namespace

void describe_budgets(const registry::Registry& registry, std::vector<BudgetStatus>& budgets) {
    base::RecyclingVector<std::string_view> paths;
    for (const auto& [session, locks] : registry.locks()) {
        for (const std::string& lock : locks) {
            if (registry::name_in(lock).starts_with(holder_prefix))
                paths.push_back(registry::parent_of(lock));
        }
    }
    std::ranges::sort(paths);
    paths.erase(std::unique(paths.begin(), paths.end()), paths.end());
    std::size_t count = 0;
    std::size_t listed_holders = 0;
    for (const std::string_view path : paths) {
        if (count == wire::max_listed_budgets) break;
        const State state = read_state(registry.tree().find(path));
        if (!state.is_complete()) continue;
        if (count == budgets.size()) budgets.emplace_back();
        BudgetStatus& status = budgets[count++];
        assign_printable(status.path, path);
        status.total = std::max(state.total, state.limit.total);
        status.requested_total = state.total;
        status.floor = state.terms->floor;
        status.floors = state.limit.holders;
        describe_holders(state, wire::max_listed_holders - listed_holders, status.holders);
        listed_holders += status.holders.size();
    }
    budgets.resize(count);
}

}  // namespace quorate::group::budget
