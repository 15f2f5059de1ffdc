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

base::Nanos time_to_recover(const Timing& timing) {
    return std::min<base::Nanos>(timing.peer_timeout + 2 * timing.election_max, max_time);
}

Terms terms_of(const BudgetOptions& options, const GroupSpec& spec) {
    const bool is_default_hold = options.hold_time == Duration{};
    return {options.floor, options.holders != 0 ? options.holders : spec.size, options.release_time,
            is_default_hold ? time_to_recover(spec.timing) : options.hold_time, is_default_hold};
}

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

std::optional<Error> check_stored(const std::string& path, const Terms& own, const State& state) {
    if (!state.terms)
        return refusal(path, "the node \"terms\" holds other data: choose another path");
    const auto contradiction = [&](const std::string& field, const std::string& stated,
                                   const std::string& stored) {
        return refusal(path, field + " is " + stated + ", but the stored value is " + stored +
                                 ": use that, or stop all holders and remove the budget's node");
    };
    const Terms& terms = *state.terms;
    if (own.floor != terms.floor)
        return contradiction("floor", std::to_string(own.floor), std::to_string(terms.floor));
    if (own.release_time != terms.release_time) {
        return contradiction("release_time", milliseconds_of(own.release_time),
                             milliseconds_of(terms.release_time));
    }
    // The default changes with the group's timing, which must not exclude a restarted holder.
    if (!(own.is_default_hold && terms.is_default_hold) && own.hold_time != terms.hold_time) {
        return contradiction("hold_time", milliseconds_of(own.hold_time),
                             milliseconds_of(terms.hold_time));
    }
    return std::nullopt;
}

}  // namespace quorate::group::budget
