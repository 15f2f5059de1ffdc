// A PayloadList slices one buffer, and accepts only a table of offsets that stays within it.
#include "base/payload_list.h"

#include <gtest/gtest.h>

#include "tests/unit/payload_lists.h"

namespace quorate::base {
namespace {

TEST(PayloadList, EveryPartSharesTheBufferAndCanBeRebuiltFromItsTable) {
    const std::vector<std::string> words{"a", "bc", "nine byte", "d"};
    const PayloadList list = payload_list_of(words);
    EXPECT_EQ(list.stored().view(), "abcnine byted");
    EXPECT_EQ(list.bytes(0, 2), 3U);
    EXPECT_EQ(list.stored_view(1, 2), "bcnine byte");
    for (std::size_t first = 0; first < words.size(); ++first) {
        std::vector<std::string> expected;
        for (std::size_t last = first; last < words.size(); ++last) {
            expected.push_back(words[last]);
            const PayloadList part = list.part(first, expected.size());
            EXPECT_EQ(elements_of(part), expected);
            EXPECT_EQ(part.at(0).owner(), list.stored().owner());
            EXPECT_EQ(part.starts().empty(), first == last);
            EXPECT_EQ(elements_of(PayloadList::from(part.stored(), part.starts()).value()),
                      expected);
        }
    }
}

TEST(PayloadList, EveryPartRestoresTheCommonHeadWithItsOwnNumber) {
    const auto element = [](std::uint64_t number, const std::string& rest) {
        std::string bytes = "<12345678>" + rest;
        store_le64(&bytes[1], number);
        return bytes;
    };
    const std::vector<std::string> words{element(255, ""), element(256, "bc"), element(257, "d")};
    const PayloadList plain = payload_list_of({words[0], "bc", "d"});
    const auto with = [&](CommonHead head) {
        return PayloadList::from(plain.stored(), plain.starts(), head);
    };
    EXPECT_FALSE(with({11, 1})) << "the first element is shorter than the head";
    EXPECT_FALSE(with({10, 3})) << "the counter exceeds the head";
    const PayloadList list = with({10, 1}).value();
    for (std::size_t first = 0; first < words.size(); ++first) {
        std::vector<std::string> expected;
        std::size_t bytes = 0;
        for (std::size_t last = first; last < words.size(); ++last) {
            expected.push_back(words[last]);
            bytes += words[last].size();
            const PayloadList part = list.part(first, expected.size());
            EXPECT_EQ(elements_of(part), expected);
            EXPECT_EQ(part.bytes(), bytes);
            EXPECT_EQ(list.bytes(first, expected.size()), bytes);
            EXPECT_EQ(part.stored().owner() == list.stored().owner(), first == 0);
        }
    }
}

TEST(PayloadList, BuilderMayUseLessThanItHasReserved) {
    PayloadList::Builder builder(3, 100);
    builder.add(std::string_view("one").copy(builder.end(), 3));
    const PayloadList list = std::move(builder).finish();
    EXPECT_EQ(elements_of(list), std::vector<std::string>{"one"});
    EXPECT_TRUE(list.starts().empty());
}

TEST(PayloadList, RejectsATableWithAnEmptyOrOutlyingElement) {
    const auto accepts = [](const std::vector<std::uint32_t>& starts, std::size_t extra = 0) {
        std::string table(starts.size() * PayloadList::start_bytes + extra, '\0');
        for (std::size_t i = 0; i < starts.size(); ++i)
            store_le32(&table[i * PayloadList::start_bytes], starts[i]);
        return PayloadList::from(Payload("abcd"), table).has_value();
    };
    EXPECT_TRUE(accepts({}));
    EXPECT_TRUE(accepts({0, 1, 2, 3}));
    EXPECT_TRUE(accepts({100, 103})) << "the origin is arbitrary";
    EXPECT_FALSE(accepts({0})) << "a list of one has no table";
    EXPECT_FALSE(accepts({0, 1}, 1));
    EXPECT_FALSE(accepts({0, 1, 1}));
    EXPECT_FALSE(accepts({0, 9, 1}));
    EXPECT_FALSE(accepts({100, 104}));
    EXPECT_FALSE(accepts({0, UINT32_MAX}));
    EXPECT_FALSE(accepts({UINT32_MAX, 0})) << "offsets do not wrap around";
}

}  // namespace
}  // namespace quorate::base
