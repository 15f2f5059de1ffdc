// After reporting a batch of outcomes, the worker briefly delays its next disk write to batch the
// component's follow-up requests.
#include "group/thread/write_delay.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

TEST(WriteDelay, waits_for_as_many_requests_as_outcomes_were_reported) {
    WriteDelay delay;
    delay.record_outcomes(64, 1s, 300us);
    EXPECT_EQ(delay.enough(), 64u);
    EXPECT_TRUE(delay.goes_on(1, 1s + 10us));
    EXPECT_FALSE(delay.goes_on(64, 1s + 20us));
    EXPECT_EQ(delay.enough(), 1u);
    EXPECT_EQ(delay.until(), base::never);
}

TEST(WriteDelay, lasts_at_most_one_sync_time_and_under_a_millisecond) {
    WriteDelay delay;
    delay.record_outcomes(64, 1s, 300us);
    delay.record_outcomes(10, 1s + 100us, 300us);
    EXPECT_EQ(delay.until(), 1s + 300us) << "what is told meanwhile puts nothing off";
    EXPECT_TRUE(delay.goes_on(70, 1s + 299us));
    EXPECT_FALSE(delay.goes_on(70, 1s + 300us));
    delay.record_outcomes(64, 2s, 10s);
    EXPECT_LT(delay.until(), 2s + 1ms);
}

TEST(WriteDelay, is_skipped_for_single_requests_and_fast_disks) {
    WriteDelay delay;
    delay.record_outcomes(1, 1s, 300us);
    EXPECT_EQ(delay.until(), base::never);
    delay.record_outcomes(64, 1s, 5us);
    EXPECT_EQ(delay.until(), base::never);
    EXPECT_FALSE(delay.goes_on(0, 1s));
}

TEST(WriteDelay, backs_off_if_waiting_collects_no_requests) {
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

TEST(WriteDelay, does_not_back_off_if_no_request_was_delayed) {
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
