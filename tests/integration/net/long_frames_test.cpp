// Long frames cost each turn a bounded number of bytes, and heartbeats overtake them.
#include <gtest/gtest.h>

#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"
#include "tests/integration/untouched_payload.h"

namespace quorate::net::test {
namespace {

constexpr base::Nanos no_waiting{0};

void open_link(Node& from, Node& to) {
    ASSERT_TRUE(from.send(to.endpoint(), "first"));
    ASSERT_TRUE(eventually({&from, &to}, [&] { return !to.frames.empty(); }));
    to.frames.clear();
}

/// The receiver keeps up, so the sender's socket is writable in most turns.
TEST(LongFrames, HoldUpTheLinkInEveryTurnUntilTheyAreWritten) {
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

TEST(LongFrames, AreEncryptedOverManyTurnsAndArriveInOrder) {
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

}  // namespace
}  // namespace quorate::net::test
