// Tests the election that follows a network outage.
#include <gtest/gtest.h>

#include "tests/unit/raft/solo.h"

namespace quorate::raft::test {
namespace {

TEST(ElectionAfterOutage, FollowerDropsItsPreVoteAfterAnOutageButNotTwiceInQuickSuccession) {
    Solo solo;
    solo.wait_for_timer();
    solo.raft.network_restored(solo.now);
    solo.grant(2);
    EXPECT_EQ(solo.raft.role(), Role::follower);

    solo.wait_for_timer();
    solo.raft.network_restored(solo.now);
    solo.grant(2);
    EXPECT_EQ(solo.raft.role(), Role::candidate);
}

}  // namespace
}  // namespace quorate::raft::test
