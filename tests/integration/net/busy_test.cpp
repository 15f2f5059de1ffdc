// The behaviour of a busy transport: reused descriptors, early writes and delayed ACKs.
#include <netinet/tcp.h>

#include <thread>

#include "net/transport/delayed_acks.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"

namespace quorate::net::test {
namespace {

using namespace std::chrono_literals;

TEST(BusyTransport, ReadsAConnectionThatReusesTheFileDescriptorOfAClosedOne) {
    Node ann;
    const Fd former = plain_client(ann.endpoint());
    ASSERT_TRUE(former);
    ann.turn(20s);
    // One collect() closes the old connection and accepts the next. The client's socket stays
    // open, so that the new connection reuses the old one's file descriptor.
    const Fd next = plain_client(ann.endpoint());
    ASSERT_TRUE(next);
    ASSERT_EQ(shutdown(former.get(), SHUT_WR), 0);
    ann.turn(0s);
    ASSERT_TRUE(eventually({&ann}, [&] { return ann.closed.size() == 1; }));
    ASSERT_EQ(shutdown(next.get(), SHUT_WR), 0);
    EXPECT_TRUE(eventually({&ann}, [&] { return ann.closed.size() == 2; }));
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
