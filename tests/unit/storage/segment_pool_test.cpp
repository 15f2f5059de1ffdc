// The pool of spare log segments preallocates files, and tolerates their removal.
#include "storage/segment_pool.h"

#include <gtest/gtest.h>

#include "storage/blocks.h"
#include "storage/journal.h"
#include "tests/unit/storage/watched_folder.h"

namespace quorate::storage {
namespace {

constexpr std::uint64_t spare_bytes = 1 << 20;

struct SpareFiles : testing::Test {
    SpareFiles() {
        watch.written = [this](std::size_t bytes) {
            written += bytes;
            longest = std::max(longest, bytes);
        };
    }
    std::uint64_t written = 0;
    std::size_t longest = 0;
    sim::CutFolder kept;
    Watch watch;
    WatchedFolder folder{kept, watch};
};

TEST_F(SpareFiles, ArePreallocatedInChunks) {
    SegmentPool spares(folder, spare_bytes, {});
    int pieces = 0;
    for (; spares.needs_preallocation(spare_bytes); ++pieces) ASSERT_TRUE(spares.preallocate(1));
    EXPECT_GT(pieces, 2);
    EXPECT_LT(longest, spare_bytes / 2);
    EXPECT_EQ(std::exchange(written, 0), spare_bytes);
    const auto room = spares.take(1000);
    ASSERT_TRUE(room) << room.error().message;
    EXPECT_EQ(room->file->size(), spare_bytes);
    EXPECT_EQ(written, 0u) << "nothing was left to be made";
}

TEST_F(SpareFiles, AreAllocatedOnDemandIfPreallocationWasSkipped) {
    SegmentPool spares(folder, spare_bytes, {});
    ASSERT_TRUE(spares.preallocate(1));
    spares.skip_preallocation();
    EXPECT_FALSE(spares.needs_preallocation(spare_bytes));
    EXPECT_EQ(count(folder, ""), 0u);
    ASSERT_EQ(spares.take(1000)->file->size(), spare_bytes);
    EXPECT_TRUE(spares.needs_preallocation(1)) << "the next one may have room again";
    EXPECT_EQ(spares.take(2 * spare_bytes)->file->size(), 2 * spare_bytes);
}

TEST_F(SpareFiles, AreIgnoredIfRemovedExternally) {
    SegmentPool spares(folder, spare_bytes, {"spare-1"});
    EXPECT_TRUE(*spares.keep(2)) << "nor is there a file of that number";
    EXPECT_TRUE(spares.take(1000));
}

TEST_F(SpareFiles, AreWrittenInWholePagesToAvoidReadingOldContent) {
    const std::string former(4 * 4096, 'x');
    ASSERT_TRUE((*kept.create("spare-1"))->write(0, former));
    LogState log_state;
    log_state.spares = {"spare-1"};
    Journal journal(folder, {1, 2}, 3, std::move(log_state), {.file_bytes = former.size()});
    ASSERT_TRUE(journal.begin());
    ASSERT_TRUE(journal.add(raft::HardState{1, {1, 2}}));
    ASSERT_TRUE(journal.sync());
    const std::string& log = kept.bytes_of(name_of(FileKind::log, 1));
    EXPECT_EQ(log[4095], '\0');
    EXPECT_EQ(log.substr(4096), former.substr(4096));
}

}  // namespace
}  // namespace quorate::storage
