// Tests the encoding of the table of sources. tests/api/submit_once_test.cpp tests its rules.
#include "group/machines/source_table.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

std::string table_words(std::initializer_list<std::uint64_t> words) {
    std::string bytes(8 * words.size(), '\0');
    for (std::size_t i = 0; i < words.size(); ++i)
        base::store_le64(&bytes[8 * i], words.begin()[i]);
    return bytes;
}

/// The format is stored in snapshots, so these bytes must never change.
std::string stored_source_table() {
    return table_words({0, 1, 5, 6, 0, 5, 2}) + "meterok";
}

TEST(SourceTable, WritesAndReadsTheStoredFormat) {
    SourceTable table;
    EXPECT_EQ(table.encode(), "") << "a snapshot without sources keeps the format of level 7";
    table.add({"meter", 5, ""}, 1, {"earlier"});
    table.add({"meter", 6, ""}, 2, {"ok"});
    EXPECT_EQ(table.encode(), stored_source_table());

    const std::string bytes = stored_source_table() + "replies";
    std::string_view rest = bytes;
    SourceTable read;
    ASSERT_TRUE(read.read(rest));
    EXPECT_EQ(rest, "replies");
    EXPECT_EQ(read.check({"meter", 6, ""})->text, "ok");
}

TEST(SourceTable, RejectsATruncatedTable) {
    const std::string bytes = stored_source_table();
    for (std::size_t size = 16; size < bytes.size(); ++size) {
        std::string_view truncated(bytes.data(), size);
        EXPECT_FALSE(SourceTable().read(truncated)) << size;
    }
}

}  // namespace
}  // namespace quorate::group
