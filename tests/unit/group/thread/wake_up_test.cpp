// WakeFlag and WakeSet, with and without their descriptors.
#include "group/thread/wake_up.h"

#include <gtest/gtest.h>
#include <sys/eventfd.h>

#include <csignal>
#include <fstream>
#include <string>
#include <thread>

#include "group/thread/system_clock.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

bool is_readable_now(int fd) {
    pollfd readable{fd, POLLIN, 0};
    return poll(&readable, 1, 0) == 1;
}

base::Nanos generous_deadline() {
    return read_monotonic() + 20s;
}

/// Returns how many read and write system calls this thread has made, or 0 if they are not counted.
long reads_and_writes_of_this_thread() {
    std::ifstream io("/proc/thread-self/io");
    std::string name;
    long sum = 0;
    for (long value = 0; io >> name >> value;) {
        if (name == "syscr:" || name == "syscw:") sum += value;
    }
    return sum;
}

TEST(WakeFlag, NeitherReadsNorWritesUntilItsDescriptorIsRequested) {
    WakeFlag flag;
    WakeSet set;
    ASSERT_TRUE(set.add(flag));
    const auto calls_of_1000_rounds = [&] {
        const long before = reads_and_writes_of_this_thread();
        for (int i = 0; i < 1000; ++i) {
            flag.raise();
            EXPECT_EQ(set.wait(base::never), Woken::ready);
            flag.lower();
        }
        return reads_and_writes_of_this_thread() - before;
    };
    const long unpolled = calls_of_1000_rounds();
    set.get();
    if (calls_of_1000_rounds() < 2000) GTEST_SKIP() << "the kernel does not count system calls";
    EXPECT_LT(unpolled, 100);
}

TEST(WakeFlag, DescriptorReportsAnEarlierRaiseAndIsLevelTriggered) {
    WakeFlag flag;
    flag.raise();
    const int fd = flag.get();
    EXPECT_TRUE(is_readable_now(fd));
    EXPECT_TRUE(is_readable_now(fd));
    flag.lower();
    EXPECT_FALSE(is_readable_now(fd));
    flag.raise();
    EXPECT_TRUE(is_readable_now(fd));
}

TEST(WakeFlag, WritesOncePerRaiseAndNeverReadsAfterStopDraining) {
    WakeFlag flag;
    const int fd = flag.get();
    flag.stop_draining();
    for (int i = 0; i < 3; ++i) {
        flag.raise();
        flag.raise();
        flag.lower();
        EXPECT_FALSE(flag.is_raised());
    }
    eventfd_t writes = 0;
    ASSERT_EQ(eventfd_read(fd, &writes), 0);
    EXPECT_EQ(writes, 3u);
}

TEST(WakeSet, DescriptorCoversFlagsAddedBeforeAndAfterItWasRequested) {
    WakeFlag earlier;
    WakeFlag later;
    WakeSet set;
    ASSERT_TRUE(set.add(earlier));
    earlier.raise();
    const int fd = set.get();
    EXPECT_TRUE(is_readable_now(fd));
    earlier.lower();
    ASSERT_TRUE(set.add(later));
    EXPECT_FALSE(is_readable_now(fd));
    later.raise();
    EXPECT_TRUE(is_readable_now(fd));
}

TEST(WakeSet, FlagWithoutADescriptorStillMakesTheSetReadable) {
    WakeSet set;
    WakeFlag flag;
    ASSERT_TRUE(set.add(flag));
    const int descriptor = set.get();
    flag.raise();
    flag.release_descriptor();
    flag.lower();
    ASSERT_FALSE(flag.ready());
    EXPECT_FALSE(is_readable_now(descriptor));
    flag.raise();
    set.refresh();
    EXPECT_TRUE(is_readable_now(descriptor));
    flag.lower();
    EXPECT_FALSE(is_readable_now(descriptor));
}

TEST(WakeSet, RequestedDescriptorIsReopenedAndThenStaysOpen) {
    WakeSet set;
    WakeFlag flag;
    ASSERT_TRUE(set.add(flag));
    flag.release_descriptor();
    flag.raise();
    const int descriptor = flag.get();
    EXPECT_TRUE(is_readable_now(descriptor));
    flag.lower();
    flag.release_descriptor();
    EXPECT_TRUE(flag.ready());
    EXPECT_EQ(flag.get(), descriptor);
}

TEST(WakeSet, DuplicateFollowsTheFlagButDoesNotKeepItsDescriptorOpen) {
    WakeSet set;
    WakeFlag flag;
    ASSERT_TRUE(set.add(flag));
    flag.raise();
    const Descriptor duplicate(flag.duplicate());
    EXPECT_TRUE(is_readable_now(duplicate.get()));
    flag.release_descriptor();
    flag.lower();
    EXPECT_FALSE(is_readable_now(duplicate.get()));
    EXPECT_FALSE(flag.ready());
    EXPECT_EQ(flag.duplicate(), -1);
}

TEST(WakeSet, LosesNoWakeUpWhileADescriptorIsClosedOrReopened) {
    WakeSet set;
    WakeFlag flag;
    ASSERT_TRUE(set.add(flag));
    const int descriptor = set.get();
    for (int round = 0; round < 200; ++round) {
        std::thread raiser([&] { flag.raise(); });
        flag.release_descriptor();
        EXPECT_TRUE(round % 2 == 0 || flag.retain_descriptor());
        raiser.join();
        ASSERT_TRUE(is_readable_now(descriptor));
        flag.lower();
        ASSERT_FALSE(is_readable_now(descriptor));
    }
}

TEST(WakeSet, WaitEndsForAFlagOrADescriptor) {
    WakeFlag flag;
    const Descriptor event(eventfd(0, EFD_CLOEXEC));
    WakeSet set;
    ASSERT_TRUE(set.add(flag));
    ASSERT_TRUE(set.add(event.get()));
    flag.raise();
    EXPECT_EQ(set.wait(generous_deadline()), Woken::ready);
    flag.lower();
    EXPECT_EQ(set.wait(base::long_ago + 1s), Woken::timeout);
    ASSERT_EQ(eventfd_write(event.get(), 1), 0);
    EXPECT_EQ(set.wait(generous_deadline()), Woken::ready);
}

TEST(WakeSet, WaitTimesOutAtItsDeadline) {
    WakeSet set;
    const base::Nanos deadline = read_monotonic() + 2ms;
    EXPECT_EQ(set.wait(deadline), Woken::timeout);
    EXPECT_GE(read_monotonic(), deadline);
    EXPECT_EQ(set.wait(base::long_ago), Woken::timeout);
}

TEST(WakeSet, SignalInterruptsAnEndlessWaitDespiteSaRestart) {
    struct sigaction restarting {};
    struct sigaction former {};
    restarting.sa_handler = [](int) {};
    restarting.sa_flags = SA_RESTART;
    ASSERT_EQ(sigaction(SIGUSR1, &restarting, &former), 0);
    WakeFlag flag;
    WakeSet set;
    ASSERT_TRUE(set.add(flag));
    std::atomic<bool> returned{false};
    std::thread waiter([&] {
        EXPECT_EQ(set.wait(base::never), Woken::interrupted);
        returned = true;
    });
    // A signal that arrives before the wait is lost, so it is repeated.
    for (const base::Nanos end = generous_deadline(); !returned && read_monotonic() < end;) {
        pthread_kill(waiter.native_handle(), SIGUSR1);
        std::this_thread::sleep_for(1ms);
    }
    flag.raise();
    waiter.join();
    sigaction(SIGUSR1, &former, nullptr);
}

TEST(WakeSet, LosesNoWakeUpWhileAnotherThreadRequestsTheDescriptor) {
    constexpr int rounds = 20;
    for (int attempt = 0; attempt < 100; ++attempt) {
        WakeFlag ping;
        WakeFlag pong;
        WakeSet set;
        ASSERT_TRUE(set.add(ping));
        std::atomic<int> sent{0};
        std::atomic<int> echoed{0};
        const auto await = [](auto& waitable, WakeFlag& flag, std::atomic<int>& count, int wanted) {
            for (flag.lower(); count < wanted; flag.lower()) {
                ASSERT_EQ(waitable.wait(generous_deadline()), Woken::ready);
            }
        };
        std::thread sender([&] {
            for (int round = 1; round <= rounds && !HasFailure(); ++round) {
                sent = round;
                ping.raise();
                if (round == attempt % rounds) set.get();
                await(pong, pong, echoed, round);
            }
        });
        for (int round = 1; round <= rounds && !HasFailure(); ++round) {
            await(set, ping, sent, round);
            echoed = round;
            pong.raise();
        }
        sender.join();
        ASSERT_FALSE(HasFailure());
    }
}

}  // namespace
}  // namespace quorate::group
