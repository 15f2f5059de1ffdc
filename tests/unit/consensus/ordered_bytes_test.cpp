// Compares the fast codec for ordered messages with Cap'n Proto's.
#include "consensus/ordered_bytes.h"

#include <gtest/gtest.h>

#include <random>

#include "consensus/flat_message.h"

namespace quorate::consensus {
namespace {

OrderedMessage draw(std::mt19937_64& random) {
    OrderedMessage message;
    message.from = {random(), random()};
    message.request = random();
    message.sent_ns = static_cast<std::int64_t>(random());
    message.data = Payload(std::string(random() % 40, static_cast<char>(random())));
    message.settled_below = random();
    message.again = random() % 2 == 1;
    message.as_leader = random() % 2 == 1;
    return message;
}

class OrderedBytes : public testing::Test {
protected:
    void SetUp() override {
        if (!has_ordered_bytes) GTEST_SKIP() << "numbers stand the other way round here";
    }
    std::mt19937_64 random_{1};
};

TEST_F(OrderedBytes, MatchCapnProtosEncoding) {
    for (int i = 0; i < 1000; ++i) {
        const OrderedMessage message = draw(random_);
        ASSERT_EQ(to_bytes(message), encode_by_schema(message));
    }
}

TEST_F(OrderedBytes, DecodeToTheOriginalMessage) {
    for (int i = 0; i < 1000; ++i) {
        const OrderedMessage message = draw(random_);
        const Payload bytes = to_bytes(message);
        OrderedMessage read;
        ASSERT_TRUE(read_ordered_bytes(bytes, read));
        ASSERT_EQ(to_bytes(read), bytes);
        ASSERT_EQ(read.data, message.data);
    }
}

/// After any bit flip, the fast decoder either falls back to Cap'n Proto or agrees with it.
TEST_F(OrderedBytes, NeverDecodeDifferentlyFromCapnProto) {
    const Payload bytes = to_bytes(draw(random_));
    int left = 0;
    for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
        std::string other(bytes.view());
        other[bit / 8] = static_cast<char>(other[bit / 8] ^ 1 << bit % 8);
        const Payload changed = align(Payload(other));
        OrderedMessage read;
        if (!read_ordered_bytes(changed, read)) {
            ++left;
            continue;
        }
        const Result<Command> expected = decode_by_schema(changed);
        ASSERT_TRUE(expected) << bit;
        EXPECT_EQ(encode_by_schema(read), encode_by_schema(*expected)) << bit;
    }
    EXPECT_GT(left, 4 * 64) << "pointers, the version and the kind";
}

TEST_F(OrderedBytes, FallBackToCapnProtoIfTruncatedOrWithoutASender) {
    OrderedMessage read;
    EXPECT_FALSE(read_ordered_bytes(to_bytes({}), read));
    for (std::size_t size = 0; size < 88; size += 8) {
        const std::string text(to_bytes(draw(random_)).view().substr(0, size));
        EXPECT_FALSE(read_ordered_bytes(align(Payload(text)), read)) << size;
    }
}

TEST(RunEncoder, SharesOneBufferAndWritesTheSameBytes) {
    const OrderedMessage message{MemberId{1, 2}, 7, 0, Payload(std::string("abc"))};
    RunEncoder run;
    run.begin(2 * RunEncoder::encoded_size(3));
    const std::vector<Payload> encoded{run.encode(message), run.encode(message),
                                       run.encode(message)};
    for (const Payload& each : encoded) EXPECT_EQ(each.view(), to_bytes(message).view());
    EXPECT_EQ(encoded[0].owner(), encoded[1].owner());
    EXPECT_NE(encoded[1].owner(), encoded[2].owner());
}

}  // namespace
}  // namespace quorate::consensus
