// The DiskChanged events that a component receives.
#include "group/log/raft_driver.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

struct WithDisk : OneMember {
    WithDisk() : OneMember(1) {}

    DiskWatch disk{context};
};

TEST(DiskWatch, ReportsAFullDiskAndItsRecoveryOnceEach) {
    WithDisk here;
    EXPECT_TRUE(here.disk.take({.number = 1}));
    EXPECT_TRUE(here.told<DiskChanged>().empty());
    EXPECT_TRUE(here.disk.take({.number = 2, .full = true}));
    EXPECT_TRUE(here.disk.take({.number = 3, .full = true}));
    EXPECT_TRUE(here.disk.is_full());
    auto told = here.told<DiskChanged>();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_EQ(told[0].state, DiskState::full);
    EXPECT_TRUE(here.disk.take({.number = 4}));
    EXPECT_FALSE(here.disk.is_full());
    told = here.told<DiskChanged>();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_EQ(told[0].state, DiskState::usable);
}

TEST(DiskWatch, LogsAChangeOnce) {
    std::vector<LogLevel> levels;
    WithDisk here;
    here.context.options.member.log.levels.fill(LogLevel::info);
    here.context.options.member.log.sink = [&](const LogLine& line) {
        levels.push_back(line.level);
    };
    EXPECT_TRUE(here.disk.take({.number = 1, .full = true}));
    EXPECT_EQ(levels, std::vector{LogLevel::error});
}

TEST(DiskWatch, ReportsADiskFailureAsFatal) {
    WithDisk here;
    EXPECT_FALSE(here.disk.take({.number = 1, .failure = Error{ErrorCode::internal, "I/O error"}}));
    const auto told = here.told<DiskChanged>();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_EQ(told[0].state, DiskState::failed);
}

}  // namespace
}  // namespace quorate::group
