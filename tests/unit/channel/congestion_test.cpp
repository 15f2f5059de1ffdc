#include "channel/congestion.h"

#include <gtest/gtest.h>

namespace quorate::channel {
namespace {

using namespace std::chrono_literals;

TEST(CongestionWindow, ReportsPersistentLossOnlyAboveTwoThirds) {
    for (const int losses_per_delivery : {2, 3}) {
        CongestionWindow window;
        bool is_persistent = false;
        for (int i = 0; i < 100; ++i) {
            is_persistent |= window.note_losses(losses_per_delivery);
            window.note_delivery();
        }
        EXPECT_EQ(is_persistent, losses_per_delivery == 3);
    }
}

TEST(CongestionWindow, ShrinksAfterALostBurstUntilPacketsArrive) {
    CongestionWindow window;
    window.add(1000);
    EXPECT_FALSE(window.note_losses(100));
    EXPECT_FALSE(window.has_room(1ms, false));
    EXPECT_TRUE(window.has_room(1ms, true));
    EXPECT_TRUE(window.has_room(15ms, false));
    for (int i = 0; i < 3; ++i) window.note_delivery();
    EXPECT_TRUE(window.has_room(1ms, false));
}

TEST(Breaker, StaysOpenTwiceAsLongUntilTheLinkHasWorkedForAWhile) {
    Breaker breaker;
    Nanos now = 1s;
    for (const Nanos open_for : {2s, 4s, 8s, 16s, 32s, 64s, 64s}) {
        breaker.trip(now);
        now += open_for;
        EXPECT_TRUE(breaker.is_open(now - 1ms));
        EXPECT_FALSE(breaker.is_open(now));
    }
    breaker.trip(now + 64s);
    EXPECT_FALSE(breaker.is_open(now + 66s));
}

}  // namespace
}  // namespace quorate::channel
