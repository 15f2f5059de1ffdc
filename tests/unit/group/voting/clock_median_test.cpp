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

TEST(ClockMedian, PrefersAClockWithATimeServiceButReportsThatItHasNoMajority) {
    const auto median =
        median_of({{5s}, {.offset = 9s, .is_trusted = false}, {.offset = 9s, .is_trusted = false}});
    EXPECT_EQ(median.offset, 5s);
    EXPECT_EQ(median.scatter, 4s);
}

}  // namespace
}  // namespace quorate::group
