#include "group/voting/clock_median.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

base::ClockMedian median_of(std::vector<wire::WallSample> samples, std::size_t missing = 0,
                            std::optional<base::ClockMedian> previous = {}) {
    return find_median(samples, missing, previous);
}

TEST(ClockMedian, IgnoresOneWrongClockAndOneImpreciseSample) {
    EXPECT_EQ(median_of({{5s, 1ms}, {42s, 1ms}, {5s, 1ms}}), (base::ClockMedian{5s, 1ms}));
    EXPECT_EQ(median_of({{5s, 1ms}, {5s, 1s}, {5s, 1ms}}), (base::ClockMedian{5s, 1ms}));
}

TEST(ClockMedian, TwoWrongClocksOfFiveDoNotPrevailWhileTwoVotersAreAbsent) {
    const std::vector<wire::WallSample> present{{0s, 1ms}, {36s, 1ms}, {36s, 1ms}};
    EXPECT_EQ(median_of(present, 2).spread, 18s);
    EXPECT_EQ(median_of(present, 2, base::ClockMedian{1ms, 2ms}).offset, 0s);
}

TEST(ClockMedian, PrefersAClockWithATimeServiceUnlessAMajorityAgreesAgainstIt) {
    const wire::WallSample free_running{.offset = 9s, .is_trusted = false};
    EXPECT_EQ(median_of({{5s}, free_running}, 1).offset, 5s);
    EXPECT_EQ(median_of({{5s}, free_running, {.offset = 20s, .is_trusted = false}}),
              (base::ClockMedian{5s, 0s, 0s, 4s}));
    EXPECT_EQ(median_of({{5s}, free_running, free_running}).offset, 9s);
}

}  // namespace
}  // namespace quorate::group
