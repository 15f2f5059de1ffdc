// Replay rebuilds a log from stored records, and rejects sequences that no member could have
// written.
#include <gtest/gtest.h>

#include "storage/replay.h"

namespace quorate::storage {
namespace {

raft::Entry entry(raft::Index index, raft::Term term) {
    return {.term = term, .index = index, .kind = {}, .data = {}, .configuration = nullptr};
}

std::shared_ptr<const raft::Snapshot> state_at(raft::Index index, raft::Term term) {
    return std::make_shared<raft::Snapshot>(
        raft::Snapshot{.index = index, .term = term, .configuration = {}, .state = {}});
}

/// A log with entries at indexes 1 to 5, all in term 1.
struct FiveEntries : Replay {
    FiveEntries() : Replay(state_at(0, 0)) {
        for (raft::Index index = 1; index <= 5; ++index) EXPECT_TRUE(take(entry(index, 1)));
    }
};

TEST(Replay, AppendsAfterATruncation) {
    FiveEntries disk;
    EXPECT_TRUE(disk.take(raft::HardState{2, MemberId{1, 1}}));
    EXPECT_TRUE(disk.take(Truncation{4}));
    EXPECT_TRUE(disk.take(entry(4, 2)));
    EXPECT_EQ(disk.last_index(), 4u);
    EXPECT_EQ(disk.last_term(), 2u);
    EXPECT_EQ(disk.hard_state().term, 2u);
}

TEST(Replay, LocalSnapshotReplacesOnlyTheEntriesThatItCovers) {
    FiveEntries disk;
    EXPECT_TRUE(disk.take(Base{state_at(3, 1), false}));
    EXPECT_EQ(disk.entries().size(), 2u);
    EXPECT_TRUE(disk.holds(3, 1));
    EXPECT_TRUE(disk.holds(5, 1));
    EXPECT_EQ(disk.last_index(), 5u);
}

TEST(Replay, ReceivedSnapshotReplacesTheWholeLog) {
    FiveEntries disk;
    EXPECT_TRUE(disk.take(Base{state_at(9, 4), true}));
    EXPECT_EQ(disk.last_index(), 9u);
    EXPECT_EQ(disk.last_term(), 4u);
    EXPECT_TRUE(disk.entries().empty());
}

TEST(Replay, RejectsInconsistentRecords) {
    FiveEntries disk;
    ASSERT_TRUE(disk.take(Base{state_at(3, 1), false}));
    ASSERT_TRUE(disk.take(raft::HardState{3, {}}));
    EXPECT_FALSE(disk.take(entry(7, 1))) << "a hole";
    EXPECT_FALSE(disk.take(entry(6, 0))) << "terms never fall along a log";
    EXPECT_FALSE(disk.take(Truncation{3})) << "what a state covers is committed";
    EXPECT_FALSE(disk.take(Base{state_at(2, 1), true}));
    EXPECT_FALSE(disk.take(Base{state_at(6, 1), false})) << "of entries that are not there";
    EXPECT_FALSE(disk.take(raft::HardState{2, {}})) << "nor do terms fall in time";
    EXPECT_EQ(disk.last_index(), 5u);
    EXPECT_EQ(disk.hard_state().term, 3u);
}

}  // namespace
}  // namespace quorate::storage
