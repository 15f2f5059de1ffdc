// Each loop iteration processes only a bounded part of a long frame, and heartbeats overtake it.
#include <gtest/gtest.h>

#include "net/security/curve.h"
#include "tests/integration/net/foreign_socket.h"
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"
#include "tests/integration/untouched_payload.h"

namespace quorate::net::test {
namespace {

constexpr base::Nanos no_waiting{0};

void open_link(Node& from, Node& to) {
    ASSERT_TRUE(from.send(to.endpoint(), "first"));
    ASSERT_TRUE(eventually({&from, &to}, [&] { return !to.frames.empty(); }));
    to.frames.clear();
}

/// Returns at least `bytes` bytes that do not repeat, so that a misplaced piece is noticed.
std::string counted_text(std::size_t bytes) {
    std::string text;
    while (text.size() < bytes) text += std::to_string(text.size());
    return text;
}

/// The receiver keeps up, so the sender's socket is writable in most loop iterations.
TEST(LongFrames, KeepTheLinkMarkedAsBackloggedUntilTheyAreWritten) {
    Node ann;
    Node bob;
    open_link(ann, bob);
    const Payload frame(std::string(4 << 20, 'x'));
    for (int i = 0; i < 32; ++i) ASSERT_TRUE(ann.transport->send(bob.endpoint(), frame));
    std::size_t turns_not_held_up = 0;
    ASSERT_TRUE(eventually({&bob}, [&] {
        turns_not_held_up += ann.transport->is_held_up(bob.endpoint()) ? 0 : 1;
        ann.turn(no_waiting);
        return bob.frames.size() >= 2;
    }));
    EXPECT_EQ(turns_not_held_up, 0u) << "a heartbeat would have waited behind 120 MiB";
}

TEST(LongFrames, AreEncryptedOverManyLoopIterationsAndArriveInOrder) {
    const KeyBox box;
    const KeyPair keys = box.make();
    box.let_in("both", keys);
    Node ann(box.options(keys));
    Node bob(box.options(keys));
    open_link(ann, bob);
    constexpr std::size_t bytes = 16 << 20;
    UntouchedPayload zeros(bytes);
    ASSERT_TRUE(ann.send(bob.endpoint(), "before"));
    ASSERT_TRUE(ann.transport->send(bob.endpoint(), {Payload("head"), zeros.payload()}));
    ASSERT_TRUE(ann.send(bob.endpoint(), "after"));
    std::size_t most_read = 0;
    ASSERT_TRUE(eventually({&bob}, [&] {
        ann.turn(no_waiting);
        most_read = std::max(most_read, zeros.newly_read());
        return bob.frames.size() == 3;
    }));
    EXPECT_GT(most_read, 0u);
    EXPECT_LE(most_read, 2u << 20);
    EXPECT_TRUE(texts(bob) ==
                (std::vector<std::string>{"before", "head" + std::string(bytes, '\0'), "after"}));
}

TEST(LongFrames, AreResentInFullIfTheConnectionBreaksDuringEncryption) {
    const KeyBox box;
    const KeyPair keys = box.make();
    box.let_in("both", keys);
    Node ann(box.options(keys));
    TcpOptions options = box.options(keys);
    options.listen = endpoint_at(free_port());
    std::optional<Node> bob(std::in_place, options);
    open_link(ann, *bob);
    const std::string sent = counted_text(8 << 20);
    ASSERT_TRUE(ann.send(bob->endpoint(), sent));
    ann.turn(no_waiting);
    bob.emplace(options);
    ASSERT_TRUE(eventually({&ann, &*bob}, [&] { return !bob->frames.empty(); }));
    EXPECT_TRUE(texts(*bob) == std::vector{sent});
}

/// libzmq offers no OpenSSL cipher, so both directions use BoxStream.
TEST(LongFrames, InteroperateWithLibzmqCurveEncryption) {
    const KeyBox box;
    const KeyPair keys = box.make();
    box.let_in("both", keys);
    Node ann(box.options(keys));
    const std::string sent = counted_text(3'000'001);
    Context context;

    ZmqSocket receiver(context.get(), ZMQ_PULL);
    receiver.set(ZMQ_CURVE_SERVER, 1);
    receiver.set(ZMQ_CURVE_SECRETKEY, keys.secret_key);
    const std::string endpoint = endpoint_at(free_port());
    ASSERT_EQ(zmq_bind(receiver.get(), endpoint.c_str()), 0);
    ASSERT_TRUE(ann.send(endpoint, sent));
    std::string proven(sent.size() + sizeof(DeploymentProof), '\0');
    const int bytes = static_cast<int>(proven.size());
    ASSERT_TRUE(eventually({&ann}, [&] {
        return zmq_recv(receiver.get(), proven.data(), proven.size(), ZMQ_DONTWAIT) == bytes;
    }));
    EXPECT_TRUE(proven.starts_with(sent));

    ZmqSocket sender(context.get(), ZMQ_PUSH);
    sender.set(ZMQ_CURVE_SERVERKEY, keys.public_key);
    sender.set(ZMQ_CURVE_PUBLICKEY, keys.public_key);
    sender.set(ZMQ_CURVE_SECRETKEY, keys.secret_key);
    ASSERT_EQ(zmq_connect(sender.get(), ann.endpoint().c_str()), 0);
    for (int i = 0; i < 2; ++i) {
        ASSERT_EQ(zmq_send(sender.get(), proven.data(), proven.size(), 0), bytes);
    }
    ASSERT_TRUE(eventually({&ann}, [&] { return ann.frames.size() == 2; }));
    EXPECT_TRUE(texts(ann) == (std::vector{sent, sent}));
}

}  // namespace
}  // namespace quorate::net::test
