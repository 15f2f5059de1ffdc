#include "channel/breaker.h"

#include <gtest/gtest.h>

namespace quorate::channel {
namespace {

using namespace std::chrono_literals;

TEST(Breaker, TripsOnlyIfOverTwoThirdsOfThePacketsAreLost) {
    for (const int losses_per_delivery : {2, 3}) {
        Breaker breaker;
        for (int i = 0; i < 100; ++i) {
            breaker.note_losses(losses_per_delivery, 1s);
            breaker.note_delivery();
        }
        EXPECT_EQ(breaker.is_closed(), losses_per_delivery == 2);
    }
}

TEST(Breaker, DoublesItsHoldOffUntilTheLinkHasWorkedForAWhile) {
    Breaker breaker;
    base::Nanos now = 1s;
    for (const base::Nanos hold_off : {2s, 4s, 8s, 16s, 32s, 64s, 64s}) {
        breaker.trip(now);
        now += hold_off;
        EXPECT_FALSE(breaker.wants_trial(now - 1ms));
        for (int i = 0; i < 3; ++i) breaker.note_trial(true, now);
        ASSERT_TRUE(breaker.is_closed());
    }
    breaker.trip(now + 64s);
    EXPECT_TRUE(breaker.wants_trial(now + 66s));
}

TEST(Breaker, ClosesOnlyAfterThreeTrialsInARowHaveArrived) {
    Breaker breaker;
    breaker.trip(1s);
    base::Nanos now = 3s;
    for (const bool has_arrived : {true, true, false, true, true, true}) {
        EXPECT_FALSE(breaker.is_closed());
        breaker.note_trial(has_arrived, now += 1s);
    }
    EXPECT_TRUE(breaker.is_closed());
}

}  // namespace
}  // namespace quorate::channel
