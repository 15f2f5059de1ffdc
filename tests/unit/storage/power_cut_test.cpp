// Simulates power loss at every file operation, and again during recovery. All synced records must
// survive.
#include "tests/runs.h"
#include "tests/unit/storage/kept_log.h"

namespace quorate::storage {
namespace {

TEST(PowerCut, LosesNoSyncedRecordAtAnyFileOperation) {
    int replays = 0;
    for (std::uint64_t seed = 1; seed <= tests::runs(24); ++seed) {
        sim::CutFolder whole;
        Writer(seed).live(whole, 40);
        ASSERT_GT(whole.changes(), 100u);
        for (std::uint64_t change = 0; change < whole.changes(); ++change) {
            SCOPED_TRACE("seed " + std::to_string(seed) + ", change " + std::to_string(change));
            base::Random random(seed * 100'000 + change);
            sim::CutFolder folder;
            Writer member(seed);
            folder.cut_at(change);
            member.live(folder, 40);
            // Fail again during startup and soon afterwards. Half of the failures kill only the
            // process, which then reads data that may exist only in the page cache.
            for (const std::uint64_t next :
                 {random.below(12), random.below(60), random.below(12)}) {
                random.one_in(2) ? folder.restart(random) : folder.turn_on();
                folder.cut_at(next);
                member.live(folder, 10);
                if (HasFailure()) return;
            }
            folder.restart(random);
            member.live(folder, 5);
            if (HasFailure()) return;
            replays += member.replays();
        }
    }
    EXPECT_GT(replays, 100);
}

TEST(PowerCut, RecoversANewIdOnlyTogetherWithItsSnapshot) {
    const MemberId new_id{2, 9};
    const raft::HardState vote{5, owner};
    // The entry's size moves the new id across every sector boundary, and the segment's end.
    for (std::size_t size = 0; size < Writer::file_bytes; size += 24) {
        bool is_synced = false;
        for (std::uint64_t change = 0; !is_synced; ++change) {
            SCOPED_TRACE(std::to_string(size) + " bytes, change " + std::to_string(change));
            sim::CutFolder folder;
            {
                LogWriter log(folder, owner, 1, {}, Writer::limits);
                io::LogStore::Write first{
                    .self = owner, .hard_state = vote, .received = snapshot_at(3, 5)};
                first.entries.push_back({.term = 5,
                                         .index = 4,
                                         .kind = raft::EntryKind::command,
                                         .data = Payload(std::string(size, 'x')),
                                         .configuration = nullptr});
                ASSERT_TRUE(log.begin() && log.add(first) && log.sync());
                folder.cut_at(change);
                is_synced = log.add({.self = new_id,
                                     .hard_state = raft::HardState{},
                                     .received = snapshot_at(0, 0)}) &&
                            log.sync();
            }
            base::Random random(size + change);
            for (int start = 0; start < 2; ++start) {
                folder.restart(random);
                auto found = recover(folder, owner, nullptr, 0);
                ASSERT_TRUE(found) << found.error().message;
                const bool is_new = found->stored.base->index == 0;
                ASSERT_TRUE(is_new || !is_synced);
                ASSERT_EQ(found->stored.self, is_new ? new_id : owner);
                ASSERT_EQ(found->stored.hard_state, is_new ? raft::HardState{} : vote);
                LogWriter log(folder, owner, random.next(), std::move(found->log_state),
                              Writer::limits);
                ASSERT_TRUE(log.begin());
            }
        }
    }
}

TEST(PowerCut, FileCountStaysBoundedWithoutPowerLoss) {
    sim::CutFolder folder;
    Writer member(1);
    member.live(folder, 2000);
    const std::size_t files = folder.names()->size();
    member.live(folder, 2000);
    EXPECT_GT(member.confirmed(), 4000u);
    EXPECT_LT(folder.names()->size(), files + 10);
}

}  // namespace
}  // namespace quorate::storage
