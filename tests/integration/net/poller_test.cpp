// Each test runs on an idle and on a busy Poller, which sleep in different system calls.
#include "net/transport/poller.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <pthread.h>
#include <sys/eventfd.h>

#include <atomic>
#include <csignal>
#include <deque>
#include <optional>
#include <thread>

#include "io/monotonic_clock.h"

namespace quorate::net::test {
namespace {

using namespace std::chrono_literals;

class Polling : public testing::TestWithParam<bool> {
protected:
    std::size_t wait(base::Nanos timeout, std::span<const pollfd> others = {}) {
        while (GetParam() && !poller_.is_busy()) poller_.wait(io::read_monotonic(), base::long_ago);
        const base::Nanos now = io::read_monotonic();
        return poller_.wait(now, now + timeout, others);
    }

    Poller poller_;
    const io::Descriptor silent_{eventfd(0, EFD_CLOEXEC)};
    const io::Descriptor readable_{eventfd(1, EFD_CLOEXEC)};
};
INSTANTIATE_TEST_SUITE_P(, Polling, testing::Bool(),
                         [](const auto& run) { return run.param ? "Busy" : "Idle"; });

TEST_P(Polling, ReportsAReadyDescriptorUntilItIsRead) {
    const Poller::Watch silent(poller_, silent_.get(), POLLIN, 1);
    const Poller::Watch absent(poller_, -1, POLLIN, 2);
    const Poller::Watch readable(poller_, readable_.get(), POLLIN, 3);
    for (int i = 0; i < 2; ++i) {
        ASSERT_EQ(wait(20s), 1u);
        EXPECT_EQ(poller_.ready_ids().front(), 3u);
        EXPECT_EQ(silent.ready(), 0);
        EXPECT_EQ(readable.ready(), POLLIN);
    }
    eventfd_t count = 0;
    ASSERT_EQ(eventfd_read(readable_.get(), &count), 0);
    EXPECT_EQ(wait(0s), 0u);
    EXPECT_EQ(readable.ready(), 0);
}

TEST_P(Polling, ReportsEachWriteToAnEdgeTriggeredEventfdOnce) {
    Poller::Watch watch(poller_, silent_.get(), POLLIN);
    ASSERT_TRUE(watch.trigger_on_edge());
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(wait(0s), 0u);
        ASSERT_EQ(eventfd_write(silent_.get(), 1), 0);
        const base::Nanos now = io::read_monotonic();
        EXPECT_EQ(poller_.wait(now, now + 20s), 1u);
    }
}

TEST_P(Polling, FollowsChangedAndSuspendedEvents) {
    Poller::Watch watch(poller_, silent_.get(), POLLIN);
    for (int i = 0; i < 2; ++i) {
        watch.set(POLLOUT);
        EXPECT_EQ(wait(20s), 1u);
        EXPECT_EQ(watch.ready(), POLLOUT);
        watch.set(0);
        EXPECT_EQ(wait(0s), 0u);
    }
}

TEST_P(Polling, ForgetsAClosedDescriptorOfWhichACopyRemainsOpen) {
    {
        const io::Descriptor copy(dup(readable_.get()));
        const Poller::Watch watch(poller_, copy.get(), POLLIN);
        ASSERT_EQ(wait(20s), 1u);
    }
    EXPECT_EQ(wait(0s), 0u);
}

TEST_P(Polling, ReportsAllReadyDescriptorsInOneWait) {
    std::deque<io::Descriptor> descriptors;
    std::deque<Poller::Watch> watches;
    while (watches.size() < 300)
        watches.emplace_back(poller_, descriptors.emplace_back(eventfd(1, EFD_CLOEXEC)).get(),
                             POLLIN);
    EXPECT_EQ(wait(20s), watches.size());
}

TEST_P(Polling, CoversADescriptorThatTheEpollSetRejects) {
    const io::Descriptor null(open("/dev/null", O_RDONLY | O_CLOEXEC));
    const Poller::Watch accepted(poller_, readable_.get(), POLLIN);
    std::optional<Poller::Watch> rejected(std::in_place, poller_, null.get(), POLLIN);
    EXPECT_FALSE(rejected->trigger_on_edge());
    EXPECT_EQ(wait(20s), 2u);
    EXPECT_EQ(rejected->ready(), POLLIN);
    rejected.reset();
    EXPECT_EQ(wait(20s), 1u);
}

TEST_P(Polling, CountsOtherDescriptorsOnlyInTheWaitThatListsThem) {
    const pollfd others[] = {{silent_.get(), POLLIN, 0}, {readable_.get(), POLLIN, 0}};
    EXPECT_EQ(wait(20s, others), 1u);
    EXPECT_EQ(wait(0s), 0u);
}

TEST_P(Polling, WaitsTheFullTimeoutAfterAnEarlierTimerExpiredBetweenWaits) {
    Poller::Watch watch(poller_, readable_.get(), POLLIN);
    ASSERT_EQ(wait(100us), 1u);
    watch.set(0);
    std::this_thread::sleep_for(1ms);
    for (int i = 0; i < 3; ++i) {
        const base::Nanos begun = io::read_monotonic();
        EXPECT_EQ(wait(200us), 0u);
        EXPECT_GE(io::read_monotonic() - begun, 200us);
    }
}

std::atomic<int> raised_by_handler = -1;

// SIGSTOP and SIGCONT interrupt epoll_wait() in the same way.
TEST(BusyPolling, ReportsInputThatArrivedWhileASignalInterruptedTheWait) {
    Poller poller;
    const io::Descriptor input(eventfd(0, EFD_CLOEXEC));
    const Poller::Watch watch(poller, input.get(), POLLIN);
    raised_by_handler = input.get();
    const auto former = std::signal(SIGUSR1, [](int) { eventfd_write(raised_by_handler, 1); });
    std::thread sender([waiter = pthread_self()] {
        std::this_thread::sleep_for(50ms);  // An earlier signal only makes the test weaker.
        pthread_kill(waiter, SIGUSR1);
    });
    while (!poller.is_busy()) poller.wait(io::read_monotonic(), base::long_ago);
    EXPECT_EQ(poller.wait(io::read_monotonic(), base::never), 1u);
    sender.join();
    std::signal(SIGUSR1, former);
}

}  // namespace
}  // namespace quorate::net::test
