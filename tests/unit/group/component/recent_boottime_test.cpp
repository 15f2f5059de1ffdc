// The age of a message uses a reading of the clock that is at most a few microseconds old.
#include "group/component/recent_boottime.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

/// Each reading is one nanosecond later than the previous one.
struct TickingClock final : io::Clock {
    base::Moment time{};
    std::uint64_t counter = 0;

    base::Moment now() override {
        ++time.monotonic;
        return time;
    }
    std::uint64_t cycles() override { return counter; }
    base::Nanos realtime() override { return {}; }
    base::Nanos action_time(ActionClock) override { return {}; }
    std::optional<base::Nanos> error_bound(ActionClock) override { return std::nullopt; }
};

TEST(RecentBoottime, ReadsTheClockAgainAfterASlowHandlerOrASuspend) {
    TickingClock clock;
    RecentBoottime boottime(clock);
    clock.counter = 5;
    EXPECT_EQ(boottime.read().count(), 1);
    clock.counter += RecentBoottime::max_cycles - 1;
    EXPECT_EQ(boottime.read().count(), 1);
    ++clock.counter;
    EXPECT_EQ(boottime.read().count(), 2);
    --clock.counter;
    EXPECT_EQ(boottime.read().count(), 3);
}

TEST(RecentBoottime, AlwaysReadsTheClockWithoutACycleCounter) {
    TickingClock clock;
    RecentBoottime boottime(clock);
    EXPECT_EQ(boottime.read().count(), 1);
    EXPECT_EQ(boottime.read().count(), 2);
}

}  // namespace
}  // namespace quorate::group
