// Compares the fast codec for ordered messages with Cap'n Proto's.
#include "consensus/ordered_bytes.h"

#include <gtest/gtest.h>

#include <random>

#include "consensus/flat_message.h"
#include "tests/unit/payload_lists.h"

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

/// Returns the encodings of a run that begins with the fields of `first`.
base::PayloadList encode_messages(const OrderedMessage& first,
                                  const std::vector<std::string>& data) {
    std::size_t bytes = 0;
    for (const std::string& each : data) bytes += ordered_size(each.size());
    RunEncoder encoder(first, data.size(), bytes);
    for (const std::string& each : data) encoder.add(each);
    return std::move(encoder).finish();
}

TEST(RunEncoder, StoresOneHeaderAndYieldsTheBytesOfSingleMessages) {
    OrderedMessage message{MemberId{1, 2}, 7, 3, {}};
    const std::vector<std::string> data{"abc", "", "twelve bytes"};
    const base::PayloadList encoded = encode_messages(message, data);
    for (std::size_t i = 0; i < data.size(); ++i, ++message.request) {
        message.data = Payload(data[i]);
        EXPECT_EQ(encoded.at(i), encode_by_schema(message));
    }
    EXPECT_EQ(encoded.stored().size(), encoded.bytes() - 2 * head_of_run.bytes);
}

TEST(RunTail, ReturnsTheDataOfTheFollowingMessages) {
    const base::PayloadList run =
        encode_messages({MemberId{1, 2}, 7, 0, {}}, {"a", "", "nine byte"});
    const std::vector<std::string> whole = elements_of(run);
    EXPECT_TRUE(RunTail(payload_list_of(whole)).empty()) << "the list has no common head";
    EXPECT_EQ(RunTail(run.part(1, 2)).size(), 1U);
    EXPECT_TRUE(RunTail(run.part(2, 1)).empty());
    EXPECT_TRUE(RunTail(encode_messages({MemberId{1, 2}, ~0ULL, 0, {}}, {"a", "b"})).empty())
        << "the request numbers wrap around";
    RunTail tail(run);
    ASSERT_EQ(tail.size(), 2U);
    EXPECT_EQ(tail.data_bytes(), 9U);
    EXPECT_EQ(tail.pop_front(), "");
    EXPECT_EQ(tail.pop_front(), "nine byte");
    EXPECT_TRUE(tail.empty());
}

TEST(RunTail, RejectsAMessageWhosePointerDiffersInAnyBit) {
    const std::string data(8, 'x');
    const base::PayloadList run = encode_messages({MemberId{1, 2}, 7, 0, {}}, {data, data});
    ASSERT_EQ(RunTail(run).size(), 1U);
    for (std::size_t bit = 0; bit < 64; ++bit) {
        std::string stored = run.stored().str();
        char& of_pointer = stored[run.bytes(0, 1) + bit / 8];
        of_pointer = static_cast<char>(of_pointer ^ 1 << bit % 8);
        const auto list = base::PayloadList::from(Payload(stored), run.starts(), run.head());
        EXPECT_TRUE(RunTail(list.value()).empty()) << bit;
    }
}

TEST(RunTail, HoldsOnlyTheCommandsOfOneMachine) {
    const auto addressed = [](std::string_view machine) {
        const AddressedCommand command{machine, "command"};
        std::string bytes(command.size(), '\0');
        command.write(bytes.data());
        return bytes;
    };
    const auto continues = [&](std::string_view first, std::string_view second) {
        const base::PayloadList run =
            encode_messages({.from = {1, 2}, .request = 7, .data = {}, .for_machine = true},
                            {addressed(first), addressed(second)});
        return !RunTail(run).empty();
    };
    EXPECT_TRUE(continues("meter", "meter"));
    EXPECT_FALSE(continues("meter", "valve"));
    EXPECT_FALSE(continues("meter", "meter#")) << "a numbered command needs another level";
    EXPECT_FALSE(continues("", "")) << "the leader checks each removal";
}

}  // namespace
}  // namespace quorate::consensus
