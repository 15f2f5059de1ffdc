// Packed fields have a fixed width and byte order, whatever their types.
#include "base/packed_fields.h"

#include <gtest/gtest.h>

#include <chrono>

#include "quorate/id.h"

namespace quorate::base {
namespace {

TEST(PackedFields, GiveEachNumberAWordAndAnIdTwo) {
    const std::string bytes = pack(true, std::tuple(MemberId{2, 3}, std::chrono::nanoseconds(-4)));
    ASSERT_EQ(bytes.size(), 32u);
    EXPECT_EQ(bytes.substr(0, 16), std::string("\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0", 16));

    std::string_view rest = bytes;
    bool flag = false;
    MemberId id;
    std::chrono::nanoseconds time{};
    ASSERT_TRUE(unpack(rest, flag, std::tie(id, time)));
    EXPECT_TRUE(flag);
    EXPECT_EQ(id, (MemberId{2, 3}));
    EXPECT_EQ(time.count(), -4);
    EXPECT_TRUE(rest.empty());
}

TEST(PackedFields, StayUnchangedIfTheInputIsTooShort) {
    std::string_view rest("\1\2\0\0\3\0\0", 7);
    std::uint64_t first = 0;
    std::uint64_t second = 0;
    EXPECT_FALSE(unpack<4>(rest, first, second));
    EXPECT_EQ(first, 0u);
    ASSERT_TRUE(unpack<4>(rest, first));
    EXPECT_EQ(first, 0x201u);
    EXPECT_EQ(rest.size(), 3u);
}

}  // namespace
}  // namespace quorate::base
