// Tests the persisted list of timed actions that must not be scheduled again after a restart.
#include <gtest/gtest.h>

#include "storage/log_writer.h"
#include "storage/recovery.h"
#include "testing/sim/cut_folder.h"
#include "tests/unit/storage/kept_log.h"

namespace quorate::storage {
namespace {

TEST(SettledActionList, TheLatestListSurvivesSegmentRolloverAndRestart) {
    sim::CutFolder folder;
    std::optional<std::vector<PollId>> stored;
    raft::Index applied = 0;
    for (const std::size_t length : {2U, 1024U, 0U, 1U}) {
        auto found = recover(folder, owner, nullptr);
        ASSERT_TRUE(found) << found.error().message;
        EXPECT_EQ(found->stored.settled_actions, stored);
        LogWriter writer(folder, owner, length, std::move(found->log_state), {.file_bytes = 4096});
        ASSERT_TRUE(writer.begin());
        stored.emplace(length, PollId{7, length});
        ASSERT_TRUE(writer.add({.applied = ++applied, .settled_actions = stored}));
        for (int i = 0; i < 200; ++i) ASSERT_TRUE(writer.add({.applied = ++applied}));
        ASSERT_TRUE(writer.stop());
    }
}

}  // namespace
}  // namespace quorate::storage
