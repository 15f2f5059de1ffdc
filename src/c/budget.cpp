// Implements the C functions of Budget.
#include "quorate/recipes/budget.h"

#include "c/boundary.h"
#include "c/events.h"

using namespace quorate;
using namespace quorate::c;

struct quorate_budget {
    Budget budget;
};

int quorate_budget_create(quorate_group* group, const char* path,
                          const quorate_budget_options* options, quorate_budget** budget) {
    return guarded(__func__, [&]() -> int {
        output(budget);
        const quorate_budget_options& given = sized(*required(options, "options"));
        Budget created(
            cpp(group).registry(), required(path, "path"),
            {.total = given.total,
             .floor = given.floor,
             .holders = static_cast<std::uint32_t>(in_range("holders", given.holders, UINT32_MAX)),
             .release_time = Duration(given.release_time_ns),
             .hold_time = Duration(given.hold_time_ns)});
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
