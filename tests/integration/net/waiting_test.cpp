// One wait for everything: frames, other sockets of the thread, and deadlines finer than
// zmq_poll's.
#include <sys/eventfd.h>
#include <sys/resource.h>

#include <thread>

#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"

namespace quorate::net::test {
namespace {

using std::chrono::steady_clock;

TEST(Waiting, ADeadlineBelowAMillisecondIsKept) {
    Node ann;
    ann.turn(base::Nanos(0));
    auto shortest = steady_clock::duration::max();
    for (int i = 0; i < 50; ++i) {
        const auto start = steady_clock::now();
        EXPECT_FALSE(ann.transport->wait(std::chrono::microseconds(200)));
        const auto took = steady_clock::now() - start;
        EXPECT_GE(took, std::chrono::microseconds(200));
        shortest = std::min(shortest, took);
    }
    EXPECT_LT(shortest, std::chrono::milliseconds(1));
}

TEST(Waiting, NothingToWaitForIsAnsweredAtOnce) {
    Node ann;
    ann.turn(base::Nanos(0));
    EXPECT_FALSE(ann.transport->wait(base::Nanos(0)));
    EXPECT_FALSE(ann.transport->wait(base::Nanos(-5)));
    EXPECT_FALSE(ann.transport->wait(base::long_ago));
}

TEST(Waiting, AnotherDescriptorOfTheThreadWakesIt) {
    Node ann;
    const Fd mailbox(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
    const int others[] = {mailbox.get()};
    while (ann.transport->wait(base::Nanos(0), others)) {
        std::vector<io::TransportEvent> events;
        ann.transport->collect(events);
    }

    // Said before the wait, and said during it.
    eventfd_t count = 0;
    ASSERT_EQ(eventfd_write(mailbox.get(), 1), 0);
    EXPECT_TRUE(ann.transport->wait(std::chrono::seconds(10), others));
    ASSERT_EQ(eventfd_read(mailbox.get(), &count), 0);
    std::thread component([&] { eventfd_write(mailbox.get(), 1); });
    EXPECT_TRUE(ann.transport->wait(std::chrono::seconds(10), others));
    component.join();
    ASSERT_EQ(eventfd_read(mailbox.get(), &count), 0);
    EXPECT_FALSE(ann.transport->wait(base::Nanos(0), others));
}

TEST(Waiting, ARegisteredDescriptorWakesEveryWaitUntilItIsRead) {
    const Fd mailbox(eventfd(1, EFD_CLOEXEC));
    Node ann;
    ann.transport->wake_on(mailbox.get());
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(ann.transport->wait(std::chrono::seconds(20)));
    eventfd_t count = 0;
    ASSERT_EQ(eventfd_read(mailbox.get(), &count), 0);
    EXPECT_FALSE(ann.transport->wait(base::Nanos(0)));
}

/// Runs `sender` on another thread until `receiver` has `count` frames, of which it takes one per
/// turn. Neither wakes up periodically, so a missed wake-up makes this return false.
bool deliver_without_polling(Node& sender, Node& receiver, std::size_t count) {
    const Fd stop(eventfd(0, EFD_CLOEXEC));
    const int others[] = {stop.get()};
    std::thread sending([&] {
        for (pollfd stopped{stop.get(), POLLIN, 0}; poll(&stopped, 1, 0) == 0;) {
            sender.transport->wait(base::never, others);
            sender.transport->collect(sender.events);
        }
    });
    const auto end = steady_clock::now() + std::chrono::seconds(20);
    while (receiver.frames.size() < count && steady_clock::now() < end)
        receiver.turn(end - steady_clock::now(), 1);
    eventfd_write(stop.get(), 1);
    sending.join();
    return steady_clock::now() < end;
}

TEST(Waiting, FramesBeyondTheReadBudgetWakeIt) {
    Node ann;
    Node bob;
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(bob.send(ann.endpoint(), "short"));
    EXPECT_TRUE(deliver_without_polling(bob, ann, 10));
}

TEST(Waiting, RoomInAFullSocketWakesTheSender) {
    Node ann;
    Node bob;
    for (int i = 0; i < 8; ++i) ASSERT_TRUE(bob.send(ann.endpoint(), std::string(2 << 20, 'x')));
    EXPECT_TRUE(deliver_without_polling(bob, ann, 8));
}

TEST(Waiting, TheResultOfTheFirstNameLookupWakesIt) {
    Node ann;
    Node bob;
    const std::string port = ann.endpoint().substr(ann.endpoint().rfind(':'));
    ASSERT_TRUE(bob.send("tcp://localhost" + port, "by name"));
    EXPECT_TRUE(deliver_without_polling(bob, ann, 1));
}

TEST(Waiting, AcceptingResumesWithoutOtherInputAfterDescriptorsRanOut) {
    Node ann;
    const Fd client = plain_client(ann.endpoint());
    rlimit before{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
    ASSERT_TRUE(ann.transport->wait(std::chrono::seconds(20)));
    const rlimit none{0, before.rlim_max};
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
    ann.transport->collect(ann.events);
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);

    const auto end = steady_clock::now() + std::chrono::seconds(20);
    pollfd greeted{client.get(), POLLIN, 0};
    ASSERT_EQ(poll(&greeted, 1, 0), 0);
    int turns = 0;
    for (; poll(&greeted, 1, 0) == 0 && steady_clock::now() < end; ++turns)
        ann.turn(end - steady_clock::now());
    EXPECT_LT(steady_clock::now(), end);
    EXPECT_LT(turns, 10) << "the paused listener must not cause a busy loop";
}

TEST(Waiting, AConnectionThatWasPassedToAnotherGroupWakesOnlyThatGroup) {
    SharedPorts ports;
    const std::string listen = Node().endpoint();
    Node first({.listen = listen, .ports = &ports, .group = "a"});
    Node second({.listen = listen, .ports = &ports, .group = "b"});
    Node bob;
    ASSERT_TRUE(bob.transport->send(listen, encode_marker("b", 0)));
    ASSERT_TRUE(eventually({&first, &bob}, [&] { return !first.closed.empty(); }));
    ASSERT_TRUE(bob.send(listen, "after the hand-over"));
    bob.transport->flush();
    EXPECT_TRUE(deliver_without_polling(bob, second, 2));
    ASSERT_TRUE(bob.send(listen, "unread"));
    bob.transport->flush();
    EXPECT_TRUE(second.transport->wait(std::chrono::seconds(20)));
    EXPECT_FALSE(first.transport->wait(base::Nanos(0)));
}

TEST(Waiting, AFrameWakesIt) {
    Node ann;
    Node bob;
    bob.send(ann.endpoint(), "first");
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 1; }));
    bob.send(ann.endpoint(), "second");
    bob.turn(base::Nanos(0));
    while (ann.frames.size() < 2) {
        ASSERT_TRUE(ann.transport->wait(std::chrono::seconds(10)));
        std::vector<io::TransportEvent> events;
        ann.transport->collect(events);
        for (auto& event : events) ann.frames.push_back(std::get<io::FrameArrived>(event));
    }
    EXPECT_EQ(ann.frames[1].bytes.str(), "second");
}

}  // namespace
}  // namespace quorate::net::test
