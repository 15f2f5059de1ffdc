// Checks a holder's BudgetOptions, by themselves and against the stored terms. Each function
// returns an error that names the budget and the next step, or nullopt.
#pragma once

#include <optional>
#include <string>

#include "group/budget/layout.h"
#include "quorate/recipes/budget.h"

namespace quorate::group::budget {

std::optional<Error> check_options(const std::string& path, const BudgetOptions& options);
/// Checks that `total` covers the floors of `terms`.
std::optional<Error> check_floors(const std::string& path, const Terms& terms, Amount total);
/// Requires State::terms_node.
std::optional<Error> check_stored(const std::string& path, const BudgetOptions& options,
                                  const State& state);

}  // namespace quorate::group::budget
