// The machine's clocks, beside what the kernel says of them.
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

TEST(SystemClock, ReadsTheClockThatNobodySlews) {
    SystemClock clock;
    const Nanos before = ask(CLOCK_MONOTONIC_RAW);
    const Nanos raw = clock.now().raw;
    EXPECT_GE(raw, before);
    EXPECT_LE(raw, ask(CLOCK_MONOTONIC_RAW));
    EXPECT_GE(read_raw(), raw);
}

/// Readings of several clocks are not of one moment: between two of the one, so long may pass that
/// a busy machine holds a thread up.
constexpr Nanos reading_delay = 5s;

/// False where age is not the raw clock and what CLOCK_BOOTTIME is ahead of CLOCK_MONOTONIC.
bool counts_sleep() {
    SystemClock clock;
    const Nanos ahead = ask(CLOCK_BOOTTIME) - ask(CLOCK_MONOTONIC);
    const base::Moment now = clock.now();
    return std::chrono::abs(now.elapsed - now.raw - ahead) < reading_delay;
}

TEST(SystemClock, CountsWhatTheMachineHasSlept) {
    EXPECT_TRUE(counts_sleep());
}

/// What `story` returns in a process whose machine seems to have slept for an hour; `may_not` where
/// no time namespace is permitted.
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
    const pid_t in_other_time = fork();  // only children are
    _exit(in_other_time != 0 ? await(in_other_time) : story());
}

TEST(SystemClock, CountsAnHourOfSleep) {
    constexpr int may_not = 77;
    const int outcome = run_after_an_hour_of_sleep([] { return counts_sleep() ? 0 : 1; }, may_not);
    if (outcome == may_not) GTEST_SKIP() << "no time namespace is permitted here";
    EXPECT_EQ(outcome, 0);
}

TEST(SystemClock, AgeNeverFallsWhicheverThreadReadsIt) {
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
