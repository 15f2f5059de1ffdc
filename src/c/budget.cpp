// Implements the C functions of Budget.
#include "quorate/recipes/budget.h"

#include <cstddef>

#include "c/boundary.h"
#include "c/events.h"

using namespace quorate;
using namespace quorate::c;

struct quorate_budget {
    Budget budget;
};

namespace {

std::uint32_t count_in_range(const char* name, std::int64_t value) {
    return static_cast<std::uint32_t>(in_range(name, value, UINT32_MAX));
}

BudgetOptions budget_options(const quorate_budget_options& stated) {
    constexpr std::size_t max_branches = 1024;  // a larger count is probably uninitialised
    const auto given = sized(stated, offsetof(quorate_budget_options, priority));
    BudgetOptions options{
        .total = given.total,
        .floor = given.floor,
        .holders = count_in_range("holders", given.holders),
        .release_time = Duration(given.release_time_ns),
        .hold_time = Duration(given.hold_time_ns),
        .priority = static_cast<std::uint8_t>(in_range("priority", given.priority, UINT8_MAX)),
        .weight = given.weight == 0 ? 1 : count_in_range("weight", given.weight),
        .minimum = given.minimum,
        .takes_share = in_range("takes_no_share", given.takes_no_share, 1) == 0};
    if (given.within_count > max_branches)
        reject("invalid within_count " + std::to_string(given.within_count) +
               ": expected at most 16");
    for (std::size_t i = 0; i < given.within_count; ++i) {
        const quorate_branch& branch = required(given.within, "within")[i];
        options.within.push_back({required(branch.name, "a branch's name"), branch.total,
                                  count_in_range("a branch's holders", branch.holders)});
    }
    return options;
}

}  // namespace

int quorate_budget_create(quorate_group* group, const char* path,
                          const quorate_budget_options* options, quorate_budget** budget) {
    return guarded(__func__, [&]() -> int {
        output(budget);
        const BudgetOptions converted = budget_options(*required(options, "options"));
        Budget created(cpp(group).registry(), required(path, "path"), converted);
        if (const auto problem = created.problem()) return fail(*problem);
        *budget = new quorate_budget{std::move(created)};
        return QUORATE_OK;
    });
}

void quorate_budget_destroy(quorate_budget* budget) {
    delete budget;
}

int quorate_budget_want(quorate_budget* budget, uint64_t amount) {
    return guarded(__func__, [&] { required(budget, "budget")->budget.want(amount); });
}

int quorate_budget_held(const quorate_budget* budget, uint64_t* held) {
    return query(__func__, held, [&] { return required(budget, "budget")->budget.held(); });
}

int quorate_budget_total(const quorate_budget* budget, uint64_t* total) {
    return query(__func__, total, [&] { return required(budget, "budget")->budget.total(); });
}

int quorate_budget_set_total(quorate_budget* budget, uint64_t total, quorate_callback done,
                             void* context) {
    return guarded(__func__, [&] {
        return required(budget, "budget")->budget.set_total(total, completion(done, context));
    });
}

int quorate_budget_set_total_for(quorate_budget* budget, uint64_t total, int64_t valid_for_ns,
                                 quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return required(budget, "budget")
            ->budget.set_total(total, Duration(valid_for_ns), completion(done, context));
    });
}

int quorate_budget_on_change(quorate_budget* budget, quorate_budget_callback handler,
                             void* context) {
    return guarded(__func__, [&] {
        std::function<void(std::uint64_t)> call;
        if (handler != nullptr) call = [=](std::uint64_t held) { handler(context, held); };
        required(budget, "budget")->budget.on_change(std::move(call));
    });
}

int quorate_budget_problem(const quorate_budget* budget) {
    return guarded(__func__, [&] {
        const auto problem = required(budget, "budget")->budget.problem();
        return problem ? fail(*problem) : QUORATE_OK;
    });
}
