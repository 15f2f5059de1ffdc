// Every form in which a program may pass bytes to a request, and the allocations that each costs.
#include <capnp/schema.capnp.h>
#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <list>
#include <nlohmann/json.hpp>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "members.h"
#include "quorate/typed.h"
#include "tests/integration/steady/allocations.h"

namespace quorate::testing {
namespace {

template <class To>
struct ConvertsTo {
    To value;
    operator To() const { return value; }
};

template <class To>
struct ConvertsOnlyIfMutable {
    To value;
    operator To() { return value; }
};

/// A range whose conversion yields other bytes than its elements.
struct FramedRange {
    std::string_view text;
    const char* data() const { return "?"; }
    std::size_t size() const { return 1; }
    operator std::string() const { return std::string(text); }
};

struct DerivedString : std::string {};

template <class T>
concept CanBeSent = requires(Group& group, T value) {
    group.send(value);
};
static_assert(CanBeSent<std::string>);
static_assert(!CanBeSent<int> && !CanBeSent<char> && !CanBeSent<bool>);
static_assert(!CanBeSent<std::vector<int>> && !CanBeSent<const std::byte*>);

/// The parameter is the size of `text`, which exceeds the inline capacity of a std::string.
class ByteForms : public ::testing::TestWithParam<std::size_t> {
protected:
    template <class Call>
    static std::uint64_t allocations_of(const Call& call) {
        const std::uint64_t before = steady::allocations();
        const steady::Counting counting;
        const bool is_accepted = call().ok();
        const std::uint64_t count = steady::allocations() - before;
        EXPECT_TRUE(is_accepted);
        return count;
    }

    template <class Call>
    void check_message(const char* form, std::string_view expected, std::uint64_t allocations,
                       const Call& call) {
        SCOPED_TRACE(form);
        room[0].messages.clear();
        EXPECT_EQ(allocations_of(call), allocations);
        ASSERT_TRUE(room.await([&] { return !room[0].messages.empty(); }));
        EXPECT_EQ(room[0].messages[0].data.view(), expected);
    }

    template <class Call>
    void check_topic(const char* form, std::string_view expected, std::uint64_t allocations,
                     const Call& call) {
        SCOPED_TRACE(form);
        room[0].asked.clear();
        EXPECT_EQ(allocations_of(call), allocations);
        ASSERT_TRUE(room.await([&] { return !room[0].asked.empty(); }));
        EXPECT_EQ(room[0].asked[0].topic, expected);
    }

    Room room{1};
    Group& group = room[0].group;
    const std::string text = std::string(GetParam(), 'x');
    const std::string_view view = text;
    const std::vector<std::uint8_t> vector{text.begin(), text.end()};
    const bool is_long = text.size() > preallocated_message_bytes;
    /// A long message needs a Payload's shared owner, and a long view also a copy of its bytes.
    const std::uint64_t owner = is_long ? 1 : 0;
    const std::uint64_t copy = 2 * owner;
};

// Macros, because a function could not forward an argument in braces.
#define CHECK_MESSAGE(expected, allocations, ...) \
    check_message(#__VA_ARGS__, expected, allocations, [&] { return group.send(__VA_ARGS__); })
#define CHECK_TOPIC(expected, allocations, ...)      \
    check_topic(#__VA_ARGS__, expected, allocations, \
                [&] { return group.request_vote(__VA_ARGS__); })

TEST_P(ByteForms, AViewAllocatesOnlyForALongMessage) {
    std::string lvalue = text;
    const DerivedString derived{text};
    CHECK_MESSAGE(text, copy, text);
    CHECK_MESSAGE(text, copy, lvalue);
    CHECK_MESSAGE(text, copy, derived);
    CHECK_MESSAGE(text, copy, text.c_str());
    CHECK_MESSAGE(text, copy, lvalue.data());
    CHECK_MESSAGE(text, copy, view);
    CHECK_MESSAGE(text, copy, vector);
    CHECK_MESSAGE(text, copy, std::span(vector));
    CHECK_MESSAGE(text, copy, std::span(lvalue));
    CHECK_MESSAGE(text, copy, std::as_bytes(std::span(vector)));
    EXPECT_EQ(lvalue, text);
}

TEST_P(ByteForms, OnlyAnArrayOfCharEndsAtItsFirstZero) {
    using namespace std::string_view_literals;
    char buffer[8] = "ab";
    const unsigned char octets[] = {'a', 0, 'b'};
    const std::byte bytes[] = {std::byte{'a'}, std::byte{0}, std::byte{'b'}};
    CHECK_MESSAGE("", 0, "");
    CHECK_MESSAGE("a literal that no string holds inline", 0,
                  "a literal that no string holds inline");
    CHECK_MESSAGE("ab", 0, buffer);
    CHECK_MESSAGE("a\0b"sv, 0, octets);
    CHECK_MESSAGE("a\0b"sv, 0, bytes);
    CHECK_MESSAGE("a\0b"sv, 0, std::array<char, 3>{'a', 0, 'b'});
    CHECK_MESSAGE("", 0, std::span<const std::byte>());
}

TEST_P(ByteForms, APayloadOrAMovedStringIsNotCopied) {
    Payload payload(text);
    std::string moved = text;
    CHECK_MESSAGE(text, 0, payload);
    CHECK_MESSAGE(text, 0, std::as_const(payload));
    CHECK_MESSAGE(text, 0, std::move(payload));
    CHECK_MESSAGE(text, 0, Payload(view, nullptr));
    CHECK_MESSAGE("", 0, Payload());
    CHECK_MESSAGE(text, owner, std::move(moved));
    CHECK_MESSAGE("inline", 0, std::string("inline"));
}

TEST_P(ByteForms, ATypedMessageIsNotCopied) {
    TypedMessage<capnp::schema::Node> message(2 * text.size() + 1024);
    TypedMessage<capnp::schema::Node> same(2 * text.size() + 1024);
    message.root().setDisplayName(text);
    same.root().setDisplayName(text);
    const std::string expected = std::move(same).data();
    CHECK_MESSAGE(expected, 0, std::move(message).payload());
}

TEST_P(ByteForms, BracesTakeTheArgumentsOfAStringOrAPayload) {
    const Payload payload(text);
    const std::list<char> list(text.begin(), text.end());
    const std::string framed = "<" + text + ">";
    CHECK_MESSAGE(text, copy, {text});
    CHECK_MESSAGE(text, copy, {text.data(), text.size()});
    CHECK_MESSAGE(text, copy, {text.begin(), text.end()});
    CHECK_MESSAGE(text, 1 + owner, {vector.begin(), vector.end()});
    CHECK_MESSAGE(text, 1 + owner, {list.begin(), list.end()});
    CHECK_MESSAGE(text, 1 + owner, {framed, 1, text.size()});
    CHECK_MESSAGE("ab", 0, {"abc", 2});
    CHECK_MESSAGE("ab", 0, {'a', 'b'});
    CHECK_MESSAGE(text, 0, {payload});
    CHECK_MESSAGE(text, 0, {payload.view(), payload.owner()});
    CHECK_MESSAGE(text, 0, {{text.data(), text.size()}, nullptr});
}

TEST_P(ByteForms, AProgramsOwnConversionRunsOnce) {
    const ConvertsTo<Payload> to_payload{Payload(text)};
    const ConvertsTo<std::string> to_string{text};
    ConvertsOnlyIfMutable<std::string> mutable_to_string{text};
    const std::filesystem::path path = text;
    const nlohmann::json json = text;
    CHECK_MESSAGE(text, 0, to_payload);
    CHECK_MESSAGE(text, copy, ConvertsTo<std::string_view>{view});
    CHECK_MESSAGE(text, 1 + owner, to_string);
    CHECK_MESSAGE(text, 1 + owner, mutable_to_string);
    CHECK_MESSAGE(text, 1 + owner, FramedRange{view});
    CHECK_MESSAGE(text, 1 + owner, path);
    CHECK_MESSAGE(text, 1 + owner, json);
}

TEST_P(ByteForms, ATopicAllocatesOnlyIfItIsLong) {
    std::string moved = text;
    CHECK_TOPIC(text, owner, text);
    CHECK_TOPIC(text, owner, std::move(moved));
    CHECK_TOPIC(text, owner, text.c_str());
    CHECK_TOPIC(text, owner, view);
    CHECK_TOPIC(text, owner, vector);
    CHECK_TOPIC(text, owner, {text.data(), text.size()});
    CHECK_TOPIC(text, owner, {text.begin(), text.end()});
    CHECK_TOPIC(text, owner, ConvertsOnlyIfMutable<std::string_view>{view});
    CHECK_TOPIC("", 0, {});
}

#undef CHECK_MESSAGE
#undef CHECK_TOPIC

INSTANTIATE_TEST_SUITE_P(Sizes, ByteForms,
                         ::testing::Values(100, preallocated_message_bytes,
                                           preallocated_message_bytes + 1));

}  // namespace
}  // namespace quorate::testing
