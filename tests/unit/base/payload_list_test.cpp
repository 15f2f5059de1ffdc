// A PayloadList slices one buffer, and accepts only a table of offsets that stays within it.
#include "base/payload_list.h"

#include <gtest/gtest.h>

#include "tests/unit/payload_lists.h"

namespace quorate::base {
namespace {

TEST(PayloadList, EveryPartSharesTheBufferAndCanBeRebuiltFromItsTable) {
    const std::vector<std::string> words{"a", "bc", "nine byte", "d"};
    const PayloadList list = payload_list_of(words);
    EXPECT_EQ(list.bytes().view(), "abcnine byted");
    EXPECT_EQ(list.bytes_before(2), 3U);
    EXPECT_EQ(list.view(1, 2), "bcnine byte");
    for (std::size_t first = 0; first < words.size(); ++first) {
        std::vector<std::string> expected;
        for (std::size_t last = first; last < words.size(); ++last) {
            expected.push_back(words[last]);
            const PayloadList part = list.part(first, expected.size());
            EXPECT_EQ(elements_of(part), expected);
            EXPECT_EQ(part.at(0).owner(), list.bytes().owner());
            EXPECT_EQ(part.starts().empty(), first == last);
            EXPECT_EQ(elements_of(PayloadList::from(part.bytes(), part.starts()).value()),
                      expected);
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
