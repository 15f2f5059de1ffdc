// RealTimeThrottle makes a busy real-time worker yield its CPU to other threads.
#include "group/thread/real_time_throttle.h"

#include <gtest/gtest.h>

#include <deque>
#include <random>
#include <vector>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;
using base::Nanos;

/// Simulates always-busy workers on one CPU. As under SCHED_FIFO, each runs until it sleeps.
class BusyProcessor {
public:
    explicit BusyProcessor(std::size_t workers)
        : ready_(workers, Worker{RealTimeThrottle(Nanos(0))}) {}

    /// Runs iterations of random length up to twice `turn`. Returns the minimum CPU time left for
    /// other threads in any second.
    Nanos run(Nanos turn) {
        std::vector<Nanos> others(5000);  // idle time per millisecond
        for (Nanos now{}; now < 5s;) {
            for (; !resting_.empty() && resting_.front().until <= now; resting_.pop_front()) {
                ready_.push_back(resting_.front());
            }
            if (ready_.empty()) {
                others[static_cast<std::size_t>(now / 1ms)] += 10us;
                now += 10us;
                continue;
            }
            Worker& worker = ready_.front();
            if (!std::exchange(worker.rested, false)) {
                if (const auto end = worker.throttle.end(now, 0s)) {
                    worker.rested = true;
                    worker.until = *end;
                    resting_.push_back(worker);
                    ready_.pop_front();
                    continue;
                }
            }
            now += Nanos(random_() % static_cast<std::uint64_t>(2 * turn.count()));
        }
        Nanos least = 1s;
        for (std::size_t begin = 0; begin + 1000 <= others.size(); ++begin) {
            Nanos sum{};
            for (std::size_t i = begin; i < begin + 1000; ++i) sum += others[i];
            least = std::min(least, sum);
        }
        return least;
    }

private:
    struct Worker {
        RealTimeThrottle throttle;
        Nanos until{};
        bool rested = false;
    };
    std::deque<Worker> ready_;
    std::deque<Worker> resting_;  ///< ordered by wake-up time
    std::mt19937_64 random_{1};
};

/// By default, kernel.sched_rt_runtime_us reserves 50 ms of each second for other threads.
constexpr Nanos enough = 50ms;

TEST(RealTimeThrottle, LeavesOtherThreadsAtLeastFivePercentOfTheCpu) {
    for (const Nanos turn : {100us, 1000us, 3000us, 5000us, 10'000us}) {
        EXPECT_GE(BusyProcessor(1).run(turn), enough) << turn.count();
    }
}

TEST(RealTimeThrottle, LeavesAMarginForOtherRealTimeThreads) {
    EXPECT_GE(BusyProcessor(1).run(100us), 3 * enough);
}

TEST(RealTimeThrottle, LeavesOtherThreadsAtLeastFivePercentIfTwoWorkersShareACpu) {
    for (const Nanos turn : {100us, 500us}) {
        EXPECT_GE(BusyProcessor(2).run(turn), enough) << turn.count();
    }
}

TEST(RealTimeThrottle, DoesNotThrottleAWorkerThatAlreadySleepsEnough) {
    RealTimeThrottle throttle(0s);
    for (Nanos now = 1ms; now < 5s; now += 1ms) ASSERT_EQ(throttle.end(now, 200us), std::nullopt);
}

/// Returns true if a worker alternating 17 us of work and 8 us of sleep is throttled within 100 ms.
bool rests_if_a_sleep_costs(Nanos cpu_time_in_sleep) {
    RealTimeThrottle throttle(0s);
    Nanos cpu_time{};
    for (Nanos now = 25us; now < 100ms; now += 25us) {
        cpu_time += 17us + cpu_time_in_sleep;
        if (throttle.end(now, 8us)) return true;
        throttle.calibrate(now, [&] { return cpu_time; });
    }
    return false;
}

TEST(RealTimeThrottle, DoesNotCountTheCpuOverheadOfASleepAsIdleTime) {
    EXPECT_TRUE(rests_if_a_sleep_costs(6us));
    EXPECT_FALSE(rests_if_a_sleep_costs(1us));
}

TEST(RealTimeThrottle, PausesOfAllWorkersEndAtTheSameTime) {
    RealTimeThrottle one(0s);
    RealTimeThrottle other(3ms);
    for (Nanos now = 3ms; now < 7500us; now += 100us) {
        ASSERT_EQ(one.end(now, 0s), std::nullopt);
        ASSERT_EQ(other.end(now, 0s), std::nullopt);
    }
    EXPECT_EQ(one.end(9500us, 0s), 10ms);
    EXPECT_EQ(other.end(9500us, 0s), 10ms);
}

}  // namespace
}  // namespace quorate::group
