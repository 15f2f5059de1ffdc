#include "storage/stored_entries.h"

#include <gtest/gtest.h>

#include "storage/blocks.h"

namespace quorate::storage {
namespace {

TEST(StoredEntry, RejectsALengthBeyondItsBuffer) {
    const auto is_read = [](std::uint64_t says_bytes) {
        std::string content;
        put_word(content, 1);
        put_word(content, says_bytes | static_cast<std::uint64_t>(raft::EntryKind::command) << 32);
        content += "12345678";
        return EntryReader(content, nullptr).next().has_value();
    };
    EXPECT_TRUE(is_read(8));
    EXPECT_FALSE(is_read(9));
    EXPECT_FALSE(is_read(0xffffffff)) << "in whole words that is 0, where size_t has 32 bits";
}

}  // namespace
}  // namespace quorate::storage
