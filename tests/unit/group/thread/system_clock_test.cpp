// Compares SystemClock with clock_gettime().
#include "group/thread/system_clock.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <ctime>
#include <fstream>
#include <functional>
#include <thread>

namespace quorate::group {
namespace {

using base::Nanos;
using namespace std::chrono_literals;

Nanos ask(clockid_t clock) {
    timespec time{};
    EXPECT_EQ(clock_gettime(clock, &time), 0);
    return std::chrono::seconds(time.tv_sec) + Nanos(time.tv_nsec);
}

TEST(SystemClock, RawTimeIsClockMonotonicRaw) {
    SystemClock clock;
    const Nanos before = ask(CLOCK_MONOTONIC_RAW);
    const Nanos raw = clock.now().raw;
    EXPECT_GE(raw, before);
    EXPECT_LE(raw, ask(CLOCK_MONOTONIC_RAW));
    EXPECT_GE(read_raw(), raw);
}

/// The tolerance between readings of different clocks. A busy machine may preempt the thread
/// between them.
constexpr Nanos reading_delay = 5s;

/// Returns true if `elapsed` equals the raw clock plus CLOCK_BOOTTIME minus CLOCK_MONOTONIC.
bool counts_sleep() {
    SystemClock clock;
    const Nanos ahead = ask(CLOCK_BOOTTIME) - ask(CLOCK_MONOTONIC);
    const base::Moment now = clock.now();
    return std::chrono::abs(now.elapsed - now.raw - ahead) < reading_delay;
}

TEST(SystemClock, ElapsedTimeIncludesSuspension) {
    EXPECT_TRUE(counts_sleep());
}

/// Runs `story` in a time namespace that simulates an hour of suspension, and returns its result.
/// Returns `may_not` if time namespaces are not permitted.
int run_after_an_hour_of_sleep(const std::function<int()>& story, int may_not) {
    const auto await = [](pid_t child) {
        int status = 0;
        return waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    };
    const pid_t child = fork();
    if (child != 0) return await(child);
    constexpr int new_time = 0x80;  // CLONE_NEWTIME, not in every libc's <sched.h>
    if (unshare(new_time) != 0) _exit(may_not);
    if (!(std::ofstream("/proc/self/timens_offsets") << "boottime 3600 0\n" << std::flush)) {
        _exit(may_not);
    }
    const pid_t in_other_time = fork();  // only children enter the namespace
    _exit(in_other_time != 0 ? await(in_other_time) : story());
}

TEST(SystemClock, ElapsedTimeIncludesASimulatedHourOfSuspension) {
    constexpr int may_not = 77;
    const int outcome = run_after_an_hour_of_sleep([] { return counts_sleep() ? 0 : 1; }, may_not);
    if (outcome == may_not) GTEST_SKIP() << "no time namespace is permitted here";
    EXPECT_EQ(outcome, 0);
}

TEST(SystemClock, ElapsedTimeIsMonotonicAcrossThreads) {
    std::atomic<Nanos::rep> latest{0};
    const auto read_on = [&] {
        bool fell = false;
        for (int i = 0; i < 200'000; ++i) {
            const Nanos::rep before = latest;
            const Nanos::rep now = read_elapsed().count();
            fell |= now < before;
            for (Nanos::rep seen = before;
                 seen < now && !latest.compare_exchange_weak(seen, now);) {
            }
        }
        return fell;
    };
    bool other_fell = false;
    std::thread other([&] { other_fell = read_on(); });
    EXPECT_FALSE(read_on());
    other.join();
    EXPECT_FALSE(other_fell);
}

}  // namespace
}  // namespace quorate::group
