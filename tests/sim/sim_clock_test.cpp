// The lease checkers depend on the exact simulated time at which a clock reaches a given value.
#include "testing/sim/sim_clock.h"

#include <gtest/gtest.h>

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

TEST(SimClock, predicts_to_the_nanosecond_when_it_reaches_a_value) {
    for (const double rate_error : {-0.1, -0.001, 0.0, 0.001, 0.05, 0.1}) {
        SCOPED_TRACE(rate_error);
        Scheduler scheduler;
        SimClock clock(scheduler, {.elapsed = 1h, .rate_error = rate_error});
        const Nanos reading = 1h + 50s;
        const Nanos when = clock.when_elapsed(reading);
        scheduler.run_until(when - 1ns);
        EXPECT_LT(clock.now().elapsed, reading);
        scheduler.run_until(when);
        EXPECT_GE(clock.now().elapsed, reading);
    }
}

}  // namespace
}  // namespace quorate::sim
