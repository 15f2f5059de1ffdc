// Tests budgets through the C API.
#include "harness.h"

static void note_held(void* context, uint64_t held) {
    *(uint64_t*)context = held;
}

static void holders_share_a_budget(void) {
    Member *leader, *follower;
    start_pair(&leader, &follower);
    quorate_budget_options options = {sizeof options,   19, 10, 0, 50 * QUORATE_MS,
                                      1000 * QUORATE_MS};
    quorate_budget *modest, *greedy;
    FAILS(quorate_budget_create(leader->group, "/feed", &options, &modest), QUORATE_BAD_ARGUMENT,
          "below the floors");
    options.total = 100;
    OK(quorate_budget_create(leader->group, "/feed", &options, &modest));
    OK(quorate_budget_create(follower->group, "/feed", &options, &greedy));
    uint64_t amount, reported = 0;
    OK(quorate_budget_held(greedy, &amount));
    CHECK(amount == 10);

    OK(quorate_budget_on_change(greedy, note_held, &reported));
    OK(quorate_budget_want(modest, 30));
    OK(quorate_budget_want(greedy, 500));
    UNTIL(reported == 70);
    OK(quorate_budget_problem(greedy));

    static Seen done;
    OK(quorate_budget_set_total(modest, 80, record, &done));
    CHECK(next(&done)->event.error == QUORATE_OK);
    UNTIL((quorate_budget_total(greedy, &amount), amount == 80));
    CHECK(reported == 50);

    quorate_budget_destroy(modest);
    stop_all();
    OK(quorate_budget_held(greedy, &amount));
    CHECK(amount == 10);
    quorate_budget_destroy(greedy);
}

int main(int argc, char** argv) {
    RUN(holders_share_a_budget);
    return 64;
}
