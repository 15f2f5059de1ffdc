#include "base/byte_log.h"

#include <gtest/gtest.h>

namespace quorate::base {
namespace {

void append_text(ByteLog& log, std::string_view text, std::size_t block_bytes = 8) {
    text.copy(log.append(text.size(), block_bytes), text.size());
}

TEST(ByteLog, StoresEachAppendContiguously) {
    ByteLog log(100);
    append_text(log, "abcde");
    append_text(log, "fg");
    append_text(log, "hijklmnopq");
    EXPECT_EQ(log.end(), 117u);
    EXPECT_EQ(log.from(100), "abcdefg");
    EXPECT_EQ(log.from(105), "fg");
    EXPECT_EQ(log.from(107), "hijklmnopq");
    EXPECT_EQ(log.whole().view(), "abcdefghijklmnopq");
}

TEST(ByteLog, CopiesThatShareABlockDoNotOverwriteEachOther) {
    ByteLog first;
    append_text(first, "ab");
    ByteLog second = first;
    const ByteLog frozen = first;
    append_text(first, "c");
    append_text(second, "X");
    append_text(first, "d");
    EXPECT_EQ(first.whole().view(), "abcd");
    EXPECT_EQ(second.whole().view(), "abX");
    EXPECT_EQ(frozen.whole().view(), "ab");
    EXPECT_EQ(first.whole().view().data(), frozen.whole().view().data());
}

TEST(ByteLog, DropsAPrefixAndReleasesItsBlocks) {
    ByteLog log;
    for (const char* text : {"01234567", "89abcdef", "gh"}) append_text(log, text);
    const std::weak_ptr<const void> first_block = log.parts().front().owner();
    log.drop_before(10);
    EXPECT_TRUE(first_block.expired());
    EXPECT_EQ(log.whole().view(), "abcdefgh");
    log.drop_before(17);
    EXPECT_EQ(log.whole().view(), "h");
    log.drop_before(18);
    EXPECT_TRUE(log.parts().empty());
    append_text(log, "i");
    EXPECT_EQ(log.from(18), "i");
}

}  // namespace
}  // namespace quorate::base
