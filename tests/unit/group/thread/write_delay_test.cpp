// When a worker waits for its component to ask for as much again, and when it doesn't.
#include "group/thread/write_delay.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

TEST(WriteDelay, waits_for_as_many_as_were_told_of) {
    WriteDelay delay;
    delay.record_outcomes(64, 1s, 300us);
    EXPECT_EQ(delay.enough(), 64u);
    EXPECT_TRUE(delay.goes_on(1, 1s + 10us));
    EXPECT_FALSE(delay.goes_on(64, 1s + 20us));
    EXPECT_EQ(delay.enough(), 1u);
    EXPECT_EQ(delay.until(), base::never);
}

TEST(WriteDelay, ends_after_a_sync_however_many_are_missing_and_however_slow_the_disk_is) {
    WriteDelay delay;
    delay.record_outcomes(64, 1s, 300us);
    delay.record_outcomes(10, 1s + 100us, 300us);
    EXPECT_EQ(delay.until(), 1s + 300us) << "what is told meanwhile puts nothing off";
    EXPECT_TRUE(delay.goes_on(70, 1s + 299us));
    EXPECT_FALSE(delay.goes_on(70, 1s + 300us));
    delay.record_outcomes(64, 2s, 10s);
    EXPECT_LT(delay.until(), 2s + 1ms);
}

TEST(WriteDelay, is_not_for_those_who_ask_one_by_one_nor_for_a_disk_that_takes_no_time) {
    WriteDelay delay;
    delay.record_outcomes(1, 1s, 300us);
    EXPECT_EQ(delay.until(), base::never);
    delay.record_outcomes(64, 1s, 5us);
    EXPECT_EQ(delay.until(), base::never);
    EXPECT_FALSE(delay.goes_on(0, 1s));
}

TEST(WriteDelay, is_given_up_for_a_while_where_nothing_came) {
    WriteDelay delay;
    int waits = 0;
    for (int i = 0; i < 1000; ++i) {
        const base::Nanos now = 1s + i * 1ms;
        delay.record_outcomes(2 + static_cast<std::size_t>(i) % 60, now, 300us);
        if (!delay.goes_on(1, now)) continue;
        ++waits;
        EXPECT_FALSE(delay.goes_on(1, now + 300us));
    }
    EXPECT_GT(waits, 1);
    EXPECT_LT(waits, 30);
}

TEST(WriteDelay, goes_on_after_a_pause_in_which_nobody_was_kept_waiting) {
    WriteDelay delay;
    delay.record_outcomes(64, 1s, 300us);
    EXPECT_FALSE(delay.goes_on(0, 2s));
    delay.record_outcomes(64, 3s, 300us);
    EXPECT_TRUE(delay.goes_on(1, 3s));
    delay.end();
    EXPECT_FALSE(delay.goes_on(1, 3s)) << "something presses";
}

}  // namespace
}  // namespace quorate::group
