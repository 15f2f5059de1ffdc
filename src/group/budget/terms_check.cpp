#include "group/budget/terms_check.h"

#include <algorithm>

#include "registry/path.h"

namespace quorate::group::budget {

namespace {
Error refusal(const std::string& path, const std::string& reason) {
    return {ErrorCode::bad_argument, "budget " + path + ": " + reason};
}

std::string milliseconds_of(base::Nanos time) {
    return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time).count()) + " ms";
}
}  // namespace

std::optional<Error> check_options(const std::string& path, const BudgetOptions& options) {
    if (auto problem = registry::find_problem_in_path(path)) return problem;
    if (path == "/") return refusal(path, "the root cannot be a budget: use a path such as /feed");
    if (std::min(options.release_time, options.hold_time) < Duration{} ||
        std::max(options.release_time, options.hold_time) > max_time)
        return refusal(path, "release_time and hold_time must be between 0 and 1 h");
    return std::nullopt;
}

std::optional<Error> check_floors(const std::string& path, const Terms& terms, Amount total) {
    if (terms.holders == 0 || terms.floor <= total / terms.holders) return std::nullopt;
    return refusal(path, "the total of " + std::to_string(total) + " is below the floors of " +
                             std::to_string(terms.holders) + " holders with " +
                             std::to_string(terms.floor) + " each");
}

std::optional<Error> check_stored(const std::string& path, const BudgetOptions& options,
                                  const State& state) {
    if (!state.terms)
        return refusal(path, "the node \"terms\" holds other data: choose another path");
    const auto contradiction = [&](const std::string& field, const std::string& own,
                                   const std::string& stored) {
        return refusal(path, field + " is " + own + ", but the stored value is " + stored +
                                 ": use that, or stop all holders and remove the budget's node");
    };
    Terms terms = *state.terms;
    if (options.floor != terms.floor)
        return contradiction("floor", std::to_string(options.floor), std::to_string(terms.floor));
    if (options.release_time != terms.release_time) {
        return contradiction("release_time", milliseconds_of(options.release_time),
                             milliseconds_of(terms.release_time));
    }
    if (options.hold_time != Duration{} && options.hold_time != terms.hold_time) {
        return contradiction("hold_time", milliseconds_of(options.hold_time),
                             milliseconds_of(terms.hold_time));
    }
    terms.holders = std::max(terms.holders, options.holders);
    return state.is_complete() ? check_floors(path, terms, state.total) : std::nullopt;
}

}  // namespace quorate::group::budget
