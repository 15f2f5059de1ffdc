// Detection of a reboot between two runs, which invalidates stored timestamps of a clock that
// starts at boot.
#include <gtest/gtest.h>

#include "storage/log_writer.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"
#include "tests/unit/storage/kept_log.h"
#include "tests/unit/storage/watched_folder.h"

namespace quorate::storage {
namespace {

struct Reboot : testing::Test {
    /// Runs the member once under boot id `boot`, and records an action at `acted` if that is
    /// nonzero. Returns true if a reboot was detected.
    bool told_in(std::uint64_t boot, base::Nanos acted = {}) {
        Watch watch;
        watch.boot = boot;
        WatchedFolder folder(kept, watch);
        auto found = recover(folder, owner, nullptr);
        EXPECT_TRUE(found);
        acted_before = found->stored.acted;
        LogWriter log_writer(folder, owner, ++seed, std::move(found->log_state),
                             {.file_bytes = 4096});
        EXPECT_TRUE(log_writer.begin());
        if (acted != base::Nanos{}) {
            io::LogStore::Write write;
            write.acted = acted;
            EXPECT_TRUE(log_writer.add(write));
        }
        EXPECT_TRUE(log_writer.stop());
        return log_writer.rebooted();
    }

    sim::CutFolder kept;
    std::uint64_t seed = 0;
    base::Nanos acted_before{};
};

TEST_F(Reboot, IsReportedOnlyOnTheFirstRunWithANewBootId) {
    EXPECT_FALSE(told_in(7)) << "there was no run before";
    EXPECT_FALSE(told_in(7));
    EXPECT_TRUE(told_in(8));
    EXPECT_FALSE(told_in(8));
}

TEST_F(Reboot, IsNotReportedIfEitherBootIdIsUnknown) {
    EXPECT_FALSE(told_in(0));
    EXPECT_FALSE(told_in(7));
    EXPECT_FALSE(told_in(0));
}

TEST_F(Reboot, IsReportedUntilATimedActionIsRecordedUnderTheNewBootId) {
    told_in(7, base::Nanos(1000));
    EXPECT_FALSE(told_in(7, base::Nanos(900)));
    EXPECT_TRUE(told_in(8));
    EXPECT_EQ(acted_before, base::Nanos(1000));
    EXPECT_TRUE(told_in(8, base::Nanos(5))) << "what is noted is still of the time before";
    EXPECT_FALSE(told_in(8));
    EXPECT_EQ(acted_before, base::Nanos(5)) << "another clock's moment has gone";
}

TEST_F(Reboot, IsNotReportedForALogWithoutABootId) {
    LogEnd end;
    end.run = 3;
    end.boot = 7;
    const std::string text = end.text().substr(0, LogEnd::fewest_words * word);
    const auto read = LogEnd::read(text);
    ASSERT_TRUE(read);
    EXPECT_EQ(read->run, 3u);
    EXPECT_FALSE(read->is_before(8));
}

TEST_F(Reboot, RealFolderReturnsAStableBootId) {
    const auto folder = RealFolder::open_read_only("/");
    ASSERT_TRUE(folder);
    EXPECT_NE((*folder)->boot(), 0u);
    EXPECT_EQ((*folder)->boot(), (*folder)->boot());
}

}  // namespace
}  // namespace quorate::storage
