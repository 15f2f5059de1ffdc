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
