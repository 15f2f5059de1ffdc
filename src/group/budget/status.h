// Describes the budgets in a registry for the status and the metrics.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "base/recycling.h"
#include "quorate/budget_status.h"
#include "registry/registry.h"

namespace quorate::group::budget {

/// Keeps a list of budgets current. Only the worker may use it, because it retains a tree.
class BudgetFinder {
public:
    /// Lists the budgets that have a holder, sorted by path. `budgets` must be the result of the
    /// last call, if there was one. Reads the nodes that have changed since then, or the paths of
    /// all lock nodes if those are fewer.
    void update(const registry::Registry& registry, std::vector<BudgetStatus>& budgets);

private:
    void note(std::string_view path, const registry::Node* node);
    void note_lock(std::string_view path);
    void describe(const registry::Tree& tree, std::vector<BudgetStatus>& budgets);

    std::optional<registry::Tree> seen_;  ///< empty if the last call found no lock node
    /// The paths of all budgets that have a holder in `seen_`, and of some that had one.
    std::set<base::RecyclingString, std::less<>, base::RecyclingAllocator<base::RecyclingString>>
        paths_;
};

/// Lists the budgets that have a holder, sorted by path. Reads the paths of all lock nodes.
void describe_budgets(const registry::Registry& registry, std::vector<BudgetStatus>& budgets);
/// Returns the value of support::silent_property for the holders of `session`, or an empty string.
std::string quote_budgets_of(const registry::Registry& registry, std::uint64_t session);

}  // namespace quorate::group::budget
