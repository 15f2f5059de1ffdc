// Frames on links: order, waiting for who isn't up yet, bounds, and links that a stranger broke.
#include <algorithm>

#include "net/addresses/resolver.h"
#include "net/transport/stream_links.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"

namespace quorate::net::test {
namespace {

using Answer = io::ProbeAnswered::Answer;

TEST(Links, TwoTransportsExchangeFramesInOrder) {
    Node ann;
    Node bob;
    std::vector<std::string> sent;
    for (int i = 0; i < 5000; ++i) {
        sent.push_back("frame " + std::to_string(i));
        ASSERT_TRUE(ann.send(bob.endpoint(), sent.back()));
        ASSERT_TRUE(bob.send(ann.endpoint(), sent.back()));
    }
    ASSERT_TRUE(eventually({&ann, &bob}, [&] {
        return ann.frames.size() >= sent.size() && bob.frames.size() >= sent.size();
    }));
    EXPECT_EQ(texts(ann), sent);
    EXPECT_EQ(texts(bob), sent);
}

TEST(Links, FramesOfEverySizeArriveAsTheyWere) {
    Node ann;
    Node bob;
    std::vector<std::string> sent;
    for (const std::size_t size :
         {0, 1, 255, 256, 1023, 1024, 4095, 4096, 9000, 100'000, 3'000'000}) {
        std::string bytes(size, '\0');
        for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(i * 31 + size);
        sent.push_back(bytes);
        ASSERT_TRUE(ann.send(bob.endpoint(), bytes));
    }
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() >= sent.size(); }));
    EXPECT_TRUE(texts(bob) == sent);
}

TEST(Links, ALargeFrameIsSharedAndItsOwnerLetGoOnceSent) {
    const std::uint16_t port = free_port();
    Node ann;
    auto owner = std::make_shared<const std::string>(100'000, 'x');
    const std::weak_ptr<const std::string> watch = owner;
    ASSERT_TRUE(ann.transport->send(endpoint_at(port), Payload(*owner, owner)));
    EXPECT_GT(owner.use_count(), 1) << "the link holds the owner, not a copy of the bytes";
    owner.reset();
    Node bob({.listen = endpoint_at(port)});
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 1; }));
    EXPECT_EQ(bob.frames[0].bytes.size(), 100'000u);
    EXPECT_TRUE(eventually({&ann, &bob}, [&] { return watch.expired(); }));
}

TEST(Links, AFrameOutlivesTheTransportThatReceivedIt) {
    Payload kept;
    {
        Node ann;
        Node bob;
        ASSERT_TRUE(ann.send(bob.endpoint(), std::string(50'000, 'k')));
        ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 1; }));
        kept = bob.frames[0].bytes;
    }
    EXPECT_EQ(kept.str(), std::string(50'000, 'k'));
}

TEST(Links, FramesSentBeforeThePeerIsUpArriveWhenItComesUp) {
    const std::uint16_t port = free_port();
    Node ann;
    for (int i = 0; i < 100; ++i) {
        ASSERT_TRUE(ann.send(endpoint_at(port), "early " + std::to_string(i)));
    }
    // Once a probe has said so, a dial of the link has met nobody too.
    ann.transport->probe(endpoint_at(port));
    ASSERT_TRUE(eventually({&ann}, [&] { return ann.answers.size() == 1; }));
    ASSERT_EQ(ann.answers[0].answer, Answer::refused);

    Node bob({.listen = endpoint_at(port)});
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 100; }));
    EXPECT_EQ(bob.frames.front().bytes.str(), "early 0");
    EXPECT_EQ(bob.frames.back().bytes.str(), "early 99");
}

TEST(Links, AtTheBoundSendSaysSoAndGoesOnWhenDrained) {
    const std::uint16_t port = free_port();
    Node ann({.link_messages = 100});
    std::size_t taken = 0;
    while (taken < 1000 && ann.send(endpoint_at(port), "x")) ++taken;
    EXPECT_EQ(taken, 100u);

    Node bob({.listen = endpoint_at(port)});
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 100; }));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.send(endpoint_at(port), "after"); }));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 101; }));
    EXPECT_EQ(bob.frames.back().bytes.str(), "after");
}

TEST(Links, AreBoundedInBytesButForOneFrame) {
    Node ann({.link_bytes = 1000});
    const std::string nobody = endpoint_at(free_port());
    EXPECT_TRUE(ann.send(nobody, std::string(5000, 'x')));
    EXPECT_FALSE(ann.send(nobody, "x"));
    const std::string other = endpoint_at(free_port());
    EXPECT_TRUE(ann.send(other, std::string(600, 'x')));
    EXPECT_TRUE(ann.send(other, std::string(400, 'x')));
    EXPECT_FALSE(ann.send(other, "x"));
}

/// Bob reads a little at a time, as a member does.
TEST(Links, ASignOfLifePassesWhatWaits) {
    Node ann;
    Node bob;
    ASSERT_TRUE(ann.send(bob.endpoint(), "first"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 1; }));
    ASSERT_TRUE(ann.send(bob.endpoint(), std::string(50'000'000, 'x')));
    ASSERT_TRUE(eventually({&ann}, [&] { return ann.transport->is_held_up(bob.endpoint()); }));
    ASSERT_TRUE(ann.transport->send_ahead(bob.endpoint(), Payload("alive")));
    ASSERT_TRUE(ann.send(bob.endpoint(), "last"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 5; }));
    EXPECT_EQ(bob.frames[1].bytes.str(), "alive");
    EXPECT_EQ(bob.frames[2].bytes.size(), 50'000'000u);
    EXPECT_EQ(bob.frames[3].bytes.str(), "alive") << "the second connection might have failed";
    EXPECT_EQ(bob.frames[4].bytes.str(), "last");
    EXPECT_NE(bob.frames[1].connection, bob.frames[2].connection);
}

TEST(Links, ClosingALinkDropsWhatWaitsOnIt) {
    const std::uint16_t port = free_port();
    {
        Node ann;
        ASSERT_TRUE(ann.send(endpoint_at(port), "never to be seen"));
        ann.transport->close(endpoint_at(port));
        ann.transport->close_all(std::chrono::seconds(60));
    }
    Node bob({.listen = endpoint_at(port)});
    Node ann;
    ASSERT_TRUE(ann.send(endpoint_at(port), "fresh"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return !bob.frames.empty(); }));
    EXPECT_EQ(texts(bob), std::vector<std::string>{"fresh"});
}

TEST(Links, LeavingFlushesWhatWasSent) {
    Node bob;
    {
        Node ann;
        ASSERT_TRUE(ann.send(bob.endpoint(), "hello"));
        ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 1; }));
        for (int i = 0; i < 1000; ++i) ASSERT_TRUE(ann.send(bob.endpoint(), "farewell"));
        ann.transport->close_all(std::chrono::seconds(5));
    }
    EXPECT_TRUE(eventually({&bob}, [&] { return bob.frames.size() == 1001; }));
}

TEST(Links, APeerThatComesBackAtItsEndpointIsReachedAgain) {
    const std::uint16_t port = free_port();
    Node ann;
    for (int life = 0; life < 3; ++life) {
        Node bob({.listen = endpoint_at(port)});
        const std::string text = "life " + std::to_string(life);
        // Frames of a connection that is closing may be lost: said until heard, as heartbeats are.
        ASSERT_TRUE(eventually({&ann, &bob}, [&] {
            ann.send(endpoint_at(port), text);
            const auto got = texts(bob);
            return std::find(got.begin(), got.end(), text) != got.end();
        }));
        bob.transport.reset();
        EXPECT_TRUE(plain_listener(port)) << "the port is free at once";
    }
}

TEST(Links, AStrangerOnThePortDoesNotBreakTheLinkForGood) {
    Node ann;
    Fd stranger = plain_listener();
    const std::uint16_t port = port_of(stranger);
    ASSERT_TRUE(ann.send(endpoint_at(port), "to whom?"));
    ann.turn(base::Nanos(0));
    {
        const Fd accepted(accept(stranger.get(), nullptr, nullptr));
        // A greeting of today's protocol with a mechanism that nobody knows.
        std::string greeting = std::string("\xff\0\0\0\0\0\0\0\x01\x7f\x03\x01", 12) + "NONSENSE";
        greeting.resize(64, '\0');
        ASSERT_TRUE(write_all(accepted, greeting));
        EXPECT_TRUE(eventually({&ann}, [&] {
            char said[256];
            return recv(accepted.get(), said, sizeof said, MSG_DONTWAIT) == 0;
        })) << "it hangs up";
    }
    stranger = Fd();
    Node bob({.listen = endpoint_at(port)});
    EXPECT_TRUE(eventually({&ann, &bob}, [&] {
        ann.send(endpoint_at(port), "at last");
        return !bob.frames.empty();
    }));
}

TEST(Links, UnusableEndpointsAreRefused) {
    Node ann;
    for (const char* endpoint :
         {"", "tcp://", "tcp://127.0.0.1", "tcp://127.0.0.1:", "tcp://127.0.0.1:0", "tcp://:5555",
          "tcp://127.0.0.1:99999", "tcp://127.0.0.1:5x", "udp://127.0.0.1:5555", "127.0.0.1:5555",
          "tcp://[::1:5555", "tcp://a b:5555", "tcp://127.0.0.1;127.0.0.2:5555", "inproc://x"}) {
        EXPECT_FALSE(ann.send(endpoint, "x")) << endpoint;
        ann.transport->close(endpoint);
    }
}

TEST(Links, NamesAreResolvedWithoutWaitingForThem) {
    Node ann;
    Node bob;
    const std::string by_name =
        "tcp://localhost:" + std::to_string(base::parse_endpoint(bob.endpoint())->port);
    EXPECT_TRUE(ann.send(by_name, "one"));
    EXPECT_TRUE(ann.send(by_name, "two"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 2; }));
    EXPECT_EQ(texts(bob), (std::vector<std::string>{"one", "two"}));
}

TEST(Links, TheNumberOfLinksIsBounded) {
    Resolver resolver;
    Poller poller;
    StreamLinks links({.links = 10}, poller, resolver, nullptr);
    const Payload frame(std::string("x"));
    const auto endpoint = [](int i) { return endpoint_at(static_cast<std::uint16_t>(20'000 + i)); };
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(links.send(endpoint(i), frame)) << i;
    EXPECT_FALSE(links.send(endpoint(10), frame));
    EXPECT_FALSE(links.send("tcp://localhost:20010", frame)) << "nor one by name";
    EXPECT_TRUE(links.send(endpoint(3), frame)) << "those that are there go on";
    links.close(endpoint(3));
    EXPECT_TRUE(links.send(endpoint(10), frame)) << "in its place";
    EXPECT_FALSE(links.send(endpoint(3), frame));
}

bool look_up(Resolver& in, const std::string& name) {
    in.collect();
    return !in.look_up({name, 5601}).empty();
}

/// No resolver has to be reached to know that this is none.
constexpr const char* no_name = "no..name";

TEST(Resolver, TheNumberOfNamesIsBounded) {
    Resolver resolver(1);
    ASSERT_TRUE(eventually({}, [&] { return look_up(resolver, "localhost"); }));
    EXPECT_FALSE(look_up(resolver, "LOCALHOST")) << "it is only being looked up";
    EXPECT_FALSE(look_up(resolver, "localhost")) << "it went to make room";
    // Neither of the two was kept beside the other, and a later name is reached all the same.
    ASSERT_TRUE(eventually({}, [&] { return look_up(resolver, "LOCALHOST"); }));
}

TEST(Resolver, NamesThatAreNoneKeepNobodyOut) {
    Resolver resolver(2);
    ASSERT_TRUE(eventually({}, [&] { return look_up(resolver, "localhost"); }));
    EXPECT_TRUE(resolver.look_up({no_name, 5601}).empty());
    ASSERT_TRUE(eventually({}, [&] { return resolver.collect(); })) << "there is no such host";
    ASSERT_TRUE(eventually({}, [&] { return look_up(resolver, "LOCALHOST"); }));
    EXPECT_TRUE(look_up(resolver, "localhost")) << "that one was of use, and stayed";
}

TEST(Resolver, TheNameThatNobodyWantedForLongestMakesRoom) {
    Resolver resolver(2);
    ASSERT_TRUE(eventually({}, [&] { return look_up(resolver, "localhost"); }));
    ASSERT_TRUE(eventually({}, [&] { return look_up(resolver, "LOCALHOST"); }));
    ASSERT_TRUE(look_up(resolver, "localhost")) << "so the other one is the older wish";
    ASSERT_TRUE(eventually({}, [&] { return look_up(resolver, "Localhost"); }));
    EXPECT_TRUE(look_up(resolver, "localhost"));
    EXPECT_FALSE(look_up(resolver, "LOCALHOST"));
}

TEST(Listening, AnAddressInUseIsToldByNameAndCode) {
    Node ann;
    const auto second = TcpTransport::open({.listen = ann.endpoint()});
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.error().code, ErrorCode::cannot_bind);
    EXPECT_NE(second.error().message.find("with MemberOptions::listen"), std::string::npos)
        << second.error().message;
    EXPECT_NE(second.error().message.find(ann.endpoint()), std::string::npos)
        << second.error().message;
}

TEST(Listening, AddressesThatAreNoneAreToldToo) {
    const auto foreign = TcpTransport::open({.listen = "tcp://203.0.113.1:0"});
    ASSERT_FALSE(foreign.ok());
    EXPECT_EQ(foreign.error().code, ErrorCode::cannot_bind);
    const auto senseless = TcpTransport::open({.listen = "carrier pigeon"});
    ASSERT_FALSE(senseless.ok());
    EXPECT_EQ(senseless.error().code, ErrorCode::bad_argument);
    const auto unreachable = TcpTransport::open({.advertise = "tcp://10.0.0.1:0"});
    ASSERT_FALSE(unreachable.ok());
    EXPECT_EQ(unreachable.error().code, ErrorCode::bad_argument);
}

TEST(Listening, TheAdvertisedEndpointIsTheBoundOneUnlessGiven) {
    Node picked;
    EXPECT_NE(base::parse_endpoint(picked.endpoint())->port, 0);
    Node told({.advertise = "tcp://relay-7:5555"});
    EXPECT_EQ(told.endpoint(), "tcp://relay-7:5555");
}

TEST(Listening, OnIpv6Too) {
    auto opened = TcpTransport::open({.listen = "tcp://[::1]:0"});
    if (!opened) GTEST_SKIP() << "no IPv6 here: " << opened.error().message;
    opened = Error{};
    Node ann({.listen = "tcp://[::1]:0"});
    Node bob({.listen = "tcp://[::1]:0"});
    ASSERT_TRUE(ann.send(bob.endpoint(), "over six"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return bob.frames.size() == 1; }));
    ann.transport->probe(bob.endpoint());
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return ann.answers.size() == 1; }));
    EXPECT_EQ(ann.answers[0].answer, Answer::connected);
}

}  // namespace
}  // namespace quorate::net::test
