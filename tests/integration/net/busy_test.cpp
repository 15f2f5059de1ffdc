// The behaviour of a busy transport: epoll, early writes and delayed ACKs.
#include <netinet/tcp.h>
#include <sys/eventfd.h>

#include <thread>

#include "io/monotonic_clock.h"
#include "net/transport/delayed_acks.h"
#include "net/transport/poller.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"

namespace quorate::net::test {
namespace {

using namespace std::chrono_literals;

class BusyPoller : public testing::Test {
protected:
    void SetUp() override {
        const base::Nanos end = io::read_monotonic() + 20s;
        while (!poller_.uses_epoll() && io::read_monotonic() < end) ASSERT_EQ(wait(0s), 0u);
        ASSERT_TRUE(poller_.uses_epoll());
    }
    std::size_t wait(base::Nanos timeout) {
        for (pollfd& each : fds_) each.revents = 0;
        return poller_.wait(fds_, timeout);
    }

    const Fd first_{eventfd(0, EFD_CLOEXEC)};
    const Fd second_{eventfd(0, EFD_CLOEXEC)};
    std::vector<pollfd> fds_{
        {first_.get(), POLLIN, 0}, {-1, POLLIN, 0}, {second_.get(), POLLIN, 0}};
    Poller poller_;
};

TEST_F(BusyPoller, ReportsAReadyDescriptorUntilItIsRead) {
    ASSERT_EQ(eventfd_write(second_.get(), 1), 0);
    for (int i = 0; i < 2; ++i) {
        EXPECT_EQ(wait(20s), 1u);
        EXPECT_EQ(fds_[0].revents, 0);
        EXPECT_EQ(fds_[2].revents, POLLIN);
    }
}

TEST_F(BusyPoller, ReportsTheRightEntryAfterDescriptorsAreReordered) {
    ASSERT_EQ(eventfd_write(second_.get(), 1), 0);
    std::swap(fds_[0], fds_[2]);
    EXPECT_EQ(wait(20s), 1u);
    EXPECT_EQ(fds_[0].revents, POLLIN);
}

TEST_F(BusyPoller, HonoursAChangedEventMask) {
    fds_[0].events = POLLOUT;
    EXPECT_EQ(wait(20s), 1u);
    EXPECT_EQ(fds_[0].revents, POLLOUT);
}

TEST_F(BusyPoller, SleepsForAFractionOfAMillisecond) {
    const base::Nanos begun = io::read_monotonic();
    EXPECT_EQ(wait(200us), 0u);
    EXPECT_GE(io::read_monotonic() - begun, 200us);
}

TEST_F(BusyPoller, WaitsTheFullTimeoutAfterAnEarlierTimerExpiredBetweenWaits) {
    ASSERT_EQ(eventfd_write(second_.get(), 1), 0);
    ASSERT_EQ(wait(100us), 1u);
    eventfd_t count = 0;
    ASSERT_EQ(eventfd_read(second_.get(), &count), 0);
    std::this_thread::sleep_for(200us);
    for (int i = 0; i < 3; ++i) {
        const base::Nanos begun = io::read_monotonic();
        EXPECT_EQ(wait(200us), 0u);
        EXPECT_GE(io::read_monotonic() - begun, 200us);
    }
}

TEST_F(BusyPoller, ClosesItsEpollSetWhenIdle) {
    EXPECT_EQ(wait(2 * Poller::short_wait), 0u);
    EXPECT_FALSE(poller_.uses_epoll());
}

TEST(BusyTransport, ReadsAConnectionThatReusesTheFileDescriptorOfAClosedOne) {
    // Try several times, because being preempted resets the Poller, which would hide the bug.
    for (int attempt = 0; attempt < 5; ++attempt) {
        Node ann;
        const Fd former = plain_client(ann.endpoint());
        ASSERT_TRUE(former);
        for (int i = 0; i < 2 * Poller::busy_waits; ++i) ann.turn(0s);
        // One collect() closes the old connection and accepts the next. The client's socket stays
        // open, so that the new connection reuses the old one's file descriptor.
        const Fd next = plain_client(ann.endpoint());
        ASSERT_TRUE(next);
        ASSERT_EQ(shutdown(former.get(), SHUT_WR), 0);
        ann.turn(0s);
        ASSERT_TRUE(eventually({&ann}, [&] { return ann.closed.size() == 1; }));
        ASSERT_EQ(shutdown(next.get(), SHUT_WR), 0);
        // Poll without blocking, because a long wait would also reset the Poller.
        for (int i = 0; i < 10'000 && ann.closed.size() < 2; ++i) ann.turn(0s);
        EXPECT_EQ(ann.closed.size(), 2u);
    }
}

TEST(BusyTransport, FlushWritesASmallSendQueueImmediatelyButDefersALargeOne) {
    Node ann;
    Node bob;
    bob.send(ann.endpoint(), "opens the link");
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 1; }));
    bob.send(ann.endpoint(), "short");
    bob.transport->flush();
    ASSERT_TRUE(eventually({&ann}, [&] { return ann.frames.size() == 2; }));

    bob.send(ann.endpoint(), std::string(100'000, 'x'));
    bob.transport->flush();
    EXPECT_FALSE(ann.transport->wait(10ms));
    EXPECT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 3; }));
}

class TcpAcks : public testing::Test {
protected:
    void note_reads() {
        for (int i = 0; i < DelayedAcks::busy_reads; ++i) acks_.note_read(client_.get());
    }
    bool are_delayed() const {
        int quick = 1;
        socklen_t size = sizeof quick;
        EXPECT_EQ(getsockopt(client_.get(), IPPROTO_TCP, TCP_QUICKACK, &quick, &size), 0);
        return quick == 0;
    }

    const Fd listener_ = plain_listener();
    const Fd client_ = plain_client(endpoint_at(port_of(listener_)));
    DelayedAcks acks_;
};

TEST_F(TcpAcks, AreDelayedOnlyOnABusyConnection) {
    note_reads();
    std::this_thread::sleep_for(DelayedAcks::busy_within);
    note_reads();
    EXPECT_FALSE(are_delayed());
    for (int i = 0; i < 1000 && !are_delayed(); ++i) note_reads();
    EXPECT_TRUE(are_delayed());
    std::this_thread::sleep_for(DelayedAcks::busy_within);
    note_reads();
    EXPECT_FALSE(are_delayed());
}

}  // namespace
}  // namespace quorate::net::test
