// Strangers at the port: none of what they do disturbs the members, and little of it is delivered.
#include <algorithm>
#include <array>
#include <set>

#include "io/monotonic_clock.h"
#include "net/security/null_mechanism.h"
#include "net/transport/stream_inbox.h"
#include "tests/integration/net/foreign_socket.h"
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"

namespace quorate::net::test {
namespace {

/// A bare libzmq PUSH socket, as somebody else's program would have one.
class ForeignPush {
public:
    ForeignPush(Context& context, const std::string& endpoint)
        : socket_(zmq_socket(context.get(), ZMQ_PUSH)) {
        const int linger = 0;
        zmq_setsockopt(socket_, ZMQ_LINGER, &linger, sizeof linger);
        zmq_connect(socket_, endpoint.c_str());
    }
    ForeignPush(const ForeignPush&) = delete;
    ForeignPush& operator=(const ForeignPush&) = delete;
    ~ForeignPush() { zmq_close(socket_); }
    void send(const std::string& bytes, int flags = 0) {
        zmq_send(socket_, bytes.data(), bytes.size(), ZMQ_DONTWAIT | flags);
    }

private:
    void* socket_;
};

/// Until the member hangs up, or it has listened to all of it.
bool hangs_up(const Fd& client, Node& member) {
    return eventually({&member}, [&] {
        char bytes[256];
        const auto got = recv(client.get(), bytes, sizeof bytes, MSG_DONTWAIT);
        return got == 0 || (got < 0 && errno != EAGAIN);
    });
}

/// What a stranger says who sends so much of a frame.
std::string begun_frame(std::size_t length, std::size_t part) {
    std::string words("\xff\0\0\0\0\0\0\0\1\x7f\3\0NULL", 16);
    words.resize(64, '\0');
    zmtp::put_command(words, NullMechanism(true).begin());
    char header[zmtp::longest_header];
    words.append(header, zmtp::write_header(header, length));
    return words.append(part, 'x');
}

void expect_members_talk(Node& ann) {
    Node bob;
    ASSERT_TRUE(bob.send(ann.endpoint(), "from a member"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return !ann.frames.empty(); }));
    EXPECT_EQ(texts(ann), std::vector<std::string>{"from a member"})
        << "and nothing of what the stranger wrote";
}

TEST(Hostile, GarbageBytesAreNotDelivered) {
    Node ann;
    const Fd http = plain_client(ann.endpoint());
    ASSERT_TRUE(write_all(http, "GET / HTTP/1.1\r\nHost: relay\r\n\r\n"));
    const Fd noise = plain_client(ann.endpoint());
    std::string bytes;
    for (int i = 0; i < 5000; ++i) bytes.push_back(static_cast<char>((i * 2654435761u) >> 13));
    write_all(noise, bytes);
    const Fd greeting = plain_client(ann.endpoint());
    ASSERT_TRUE(write_all(
        greeting, std::string("\xff\0\0\0\0\0\0\0\x01\x7f\x03", 11) + std::string(200, '\xee')));
    EXPECT_TRUE(hangs_up(http, ann));
    EXPECT_TRUE(hangs_up(greeting, ann));
    expect_members_talk(ann);
}

// In the first version of ZeroMQ's protocol there is no greeting: a length, a flag, and any bytes
// at all are a frame.
TEST(Hostile, TheOldestProtocolIsNotSpoken) {
    Node ann;
    const Fd ancient = plain_client(ann.endpoint());
    ASSERT_TRUE(write_all(ancient, std::string("\x01\0", 2) + std::string("\x08\0garbage", 9)));
    EXPECT_TRUE(hangs_up(ancient, ann));
    expect_members_talk(ann);
}

TEST(Hostile, AFrameOverTheLimitIsNotSent) {
    Node ann({.frame_bytes = 1000});
    Node bob({.frame_bytes = 1000});
    EXPECT_FALSE(ann.send(bob.endpoint(), std::string(1001, 'x')));
    EXPECT_TRUE(ann.send(bob.endpoint(), std::string(1000, 'x')));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 1; }));
}

TEST(Hostile, AFrameOverTheLimitIsNotTakenAndOthersGoOn) {
    Context context;
    Node ann({.frame_bytes = 1000});
    ForeignPush stranger(context, ann.endpoint());
    stranger.send("short");
    stranger.send(std::string(1001, 'x'));
    // The connection is given up with it; libzmq dials again, and what it sends then is heard.
    ASSERT_TRUE(eventually({&ann}, [&] {
        stranger.send("again");
        const auto got = texts(ann);
        return std::find(got.begin(), got.end(), "again") != got.end();
    }));
    for (const auto& frame : ann.frames) EXPECT_LE(frame.bytes.size(), 1000u);
    Node bob;
    bob.send(ann.endpoint(), "from a member");
    EXPECT_TRUE(eventually({&ann, &bob}, [&] {
        const auto got = texts(ann);
        return std::find(got.begin(), got.end(), "from a member") != got.end();
    }));
}

TEST(Hostile, FramesOfSeveralPartsAreDroppedWhole) {
    Context context;
    Node ann;
    ForeignPush stranger(context, ann.endpoint());
    stranger.send("one");
    for (int i = 0; i < 10; ++i) stranger.send("part", ZMQ_SNDMORE);
    stranger.send("last part");
    stranger.send("two");
    // Three at a time, so that turns end in the middle of the parts.
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    while (ann.frames.size() < 2 && std::chrono::steady_clock::now() < end) {
        ann.turn(std::chrono::milliseconds(2), 3);
    }
    EXPECT_EQ(texts(ann), (std::vector<std::string>{"one", "two"}));
    EXPECT_EQ(ann.transport->dropped(), (io::UnseenDrops{.several_parts = 1}));
}

TEST(Hostile, WhoSaysNothingTakesFewConnections) {
    Node ann;
    std::vector<Fd> silent;
    for (int i = 0; i < 400; ++i) {
        silent.push_back(plain_client(ann.endpoint()));
        ASSERT_TRUE(silent.back());
        if (i % 50 == 0) ann.turn(base::Nanos(0));
    }
    EXPECT_TRUE(hangs_up(silent.front(), ann));
    char greeting[100];
    EXPECT_GT(recv(silent.back().get(), greeting, sizeof greeting, 0), 0) << "the last one stays";
    expect_members_talk(ann);
}

TEST(Hostile, WhoHoldsFramesBackTakesNoRoomFromAMember) {
    constexpr std::size_t longest = 1 << 20;
    Node ann({.frame_bytes = longest});
    Node bob;
    ASSERT_TRUE(bob.send(ann.endpoint(), "from a member"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 1; }));
    const std::string begun = begun_frame(longest, longest / 4);
    std::vector<Fd> strangers;
    for (int i = 0; i < 20; ++i) {
        strangers.push_back(plain_client(ann.endpoint()));
        ASSERT_TRUE(write_all(strangers.back(), begun));
        ann.turn(base::Nanos(0));
    }
    ASSERT_TRUE(bob.send(ann.endpoint(), std::string(longest, 'b')));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 2; }));
    EXPECT_EQ(ann.frames[0].connection, ann.frames[1].connection);
    EXPECT_TRUE(eventually({&ann}, [&] { return !ann.closed.empty(); }));
}

TEST(Hostile, WhoHoldsMostGoesBeforeWhoeverCameLater) {
    constexpr std::size_t longest = 1 << 20;
    constexpr std::size_t part = longest / 16;
    Node ann({.frame_bytes = longest});
    std::vector<Fd> strangers;
    const auto come = [&](std::size_t parts) {
        strangers.push_back(plain_client(ann.endpoint()));
        ASSERT_TRUE(write_all(strangers.back(), begun_frame(longest, 0)));
        for (std::size_t i = 0; i < parts; ++i) {
            ASSERT_TRUE(write_all(strangers.back(), std::string(part, 'x')));
            for (int turn = 0; turn < 3; ++turn) ann.turn(base::Nanos(0));
        }
    };
    for (int i = 0; i < 4; ++i) come(15);
    Node bob;
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(bob.send(ann.endpoint(), std::string(longest, 'b')));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 5; }));
    EXPECT_EQ(ann.frames.front().connection, ann.frames.back().connection);
    come(1);
    ASSERT_TRUE(eventually({&ann}, [&] {
        for (const Fd& each : strangers) (void)write_all(each, "x");
        return !ann.closed.empty();
    }));
    EXPECT_EQ(ann.closed.size(), 1u);
    EXPECT_TRUE(hangs_up(strangers.front(), ann));
}

TEST(Hostile, WhoTakesAllMemoryAndIsSlowDoesNotKeepItFromMembers) {
    constexpr std::size_t longest = 16 << 20;
    constexpr std::size_t part = 64 << 10;
    const std::string bytes(part, 'x');
    // It may have to wait, too.
    const auto trickle = [&](const Fd& stranger, std::size_t size) {
        (void)::send(stranger.get(), bytes.data(), size, MSG_NOSIGNAL | MSG_DONTWAIT);
    };
    Node ann({.frame_bytes = longest});
    std::vector<Fd> strangers;
    for (int i = 0; i < 5; ++i) {
        strangers.push_back(plain_client(ann.endpoint()));
        ASSERT_TRUE(write_all(strangers.back(), begun_frame(longest, 0)));
        for (std::size_t sent = 0; sent < longest / 3; sent += part) {
            trickle(strangers.back(), part);
            for (int turn = 0; turn < 3; ++turn) ann.turn(base::Nanos(0));
        }
    }
    Node bob;
    ASSERT_TRUE(bob.send(ann.endpoint(), "short"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 1; }));
    ASSERT_TRUE(bob.send(ann.endpoint(), std::string(longest, 'b')));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] {
        for (const Fd& each : strangers) trickle(each, 200);
        return ann.frames.size() == 2;
    }));
    EXPECT_EQ(ann.frames.front().connection, ann.frames.back().connection);
}

/// More than there is memory for: some wait for others.
TEST(Hostile, ManyMembersThatSendMuchAtOnceAreAllHeard) {
    constexpr std::size_t longest = 1 << 20;
    Node ann({.frame_bytes = longest});
    std::vector<Node> senders(30);
    for (Node& each : senders) {
        for (int i = 0; i < 3; ++i) {
            ASSERT_TRUE(each.send(ann.endpoint(), std::string(longest, 'x')));
        }
    }
    const auto all_heard = [&] {
        for (Node& each : senders) each.turn(base::Nanos(0));
        return ann.frames.size() == 3 * senders.size();
    };
    EXPECT_TRUE(eventually({&ann}, all_heard)) << ann.frames.size();
    EXPECT_TRUE(ann.closed.empty()) << ann.closed.size();
}

TEST(Hostile, WhoFloodsKeepsNobodyFromBeingHeard) {
    Node ann;
    std::array<Node, 4> senders;
    const std::string text(1000, 'x');
    for (std::size_t i = 0; i < senders.size(); ++i) {
        for (int j = 0; j < 2000; ++j) {
            ASSERT_TRUE(senders[i].send(ann.endpoint(), std::to_string(i) + text));
        }
    }
    std::set<char> heard;
    for (int turn = 0; turn < 100 && heard.size() < senders.size(); ++turn) {
        for (Node& sender : senders) sender.turn(base::Nanos(0));
        ann.turn(std::chrono::milliseconds(2), 20);
        for (const auto& frame : ann.frames) heard.insert(frame.bytes.view().front());
    }
    EXPECT_EQ(heard.size(), senders.size());
    EXPECT_LT(ann.frames.size(), 2500u) << "they were heard while the others went on";
}

/// A member's timers must not wait for what strangers make it reckon.
TEST(Hostile, WhoPretendsToHaveKeysIsTakenInPortions) {
    const KeyBox box;
    const auto curve = std::move(*Curve::open(box.options(box.make()).security));
    Poller poller;
    StreamInbox inbox(poller);
    ASSERT_TRUE(inbox.open("tcp://127.0.0.1:0", 1000, curve.get()).ok());
    std::string greeting("\xff\0\0\0\0\0\0\0\x01\x7f\x03\0CURVE", 17);
    greeting.resize(64, '\0');
    std::string hello("\5HELLO\1\0", 8);
    hello.resize(200, 'x');
    zmtp::put_command(greeting, hello);
    std::vector<Fd> strangers;
    for (int i = 0; i < 40; ++i) {
        strangers.push_back(plain_client(inbox.bound_endpoint()));
        ASSERT_TRUE(write_all(strangers.back(), greeting));
    }
    for (std::size_t gone = 0; gone < strangers.size();) {
        const base::Nanos now = io::read_monotonic();
        ASSERT_GT(poller.wait(now, now + std::chrono::seconds(10)), 0u);
        std::vector<io::TransportEvent> events;
        inbox.collect(1000, events);
        EXPECT_LE(events.size(), 8u);
        gone += events.size();
    }
}

TEST(Hostile, AFloodIsTakenInPortionsAndNothingOfItIsForgotten) {
    Node ann;
    Node bob;
    for (int i = 0; i < 3000; ++i) ASSERT_TRUE(ann.send(bob.endpoint(), "flood"));
    while (bob.frames.size() < 3000) {
        const std::size_t before = bob.frames.size();
        ann.turn(base::Nanos(0));
        ASSERT_TRUE(bob.transport->wait(std::chrono::seconds(10)));
        bob.events.clear();
        bob.turn(base::Nanos(0), 100);
        EXPECT_LE(bob.frames.size() - before, 100u);
    }
}

}  // namespace
}  // namespace quorate::net::test
