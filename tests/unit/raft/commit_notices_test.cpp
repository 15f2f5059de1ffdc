// Tests when a leader reports its commit index to the followers.
#include <gtest/gtest.h>

#include "tests/unit/raft/solo.h"

namespace quorate::raft::test {
namespace {

class CommitNotice : public testing::Test {
protected:
    void SetUp() override { solo.establish(); }

    void commit_after(Nanos pause, EntryKind kind = EntryKind::application) {
        solo.wait(pause);
        ASSERT_TRUE(solo.raft.propose(solo.now, Payload("x"), kind));
        solo.turn();
        solo.acknowledge(3);
        solo.acknowledge(2);
    }
    void saturate() {
        for (int i = 0; i < 100; ++i) commit_after(50us);
        ASSERT_GT(unreported(), 0u);
    }
    Index unreported() const { return solo.raft.commit_index() - solo.last<Append>(2)->commit; }

    Solo solo;
};

TEST_F(CommitNotice, IsSentImmediatelyAfterEachCommitAtAModerateCommitRate) {
    for (int i = 0; i < 100; ++i) {
        commit_after(250us);
        ASSERT_EQ(unreported(), 0u);
    }
}

TEST_F(CommitNotice, IsPiggybackedOnAppendsDuringBackToBackCommits) {
    saturate();
    solo.forget();
    for (int i = 0; i < 100; ++i) {
        commit_after(50us);
        ASSERT_LE(unreported(), 10u);
    }
    EXPECT_EQ(solo.count<Append>(2), 100u);
}

TEST_F(CommitNotice, FollowsTheLastCommitOfABurstWithinAMillisecond) {
    saturate();
    EXPECT_LE(solo.raft.next_deadline(), solo.now.monotonic + 1ms);
    solo.wait_for_timer();
    EXPECT_EQ(unreported(), 0u);
    EXPECT_GT(solo.raft.next_deadline(), solo.now.monotonic + 1ms);
}

TEST_F(CommitNotice, IsSentImmediatelyAgainOnceABurstIsOver) {
    saturate();
    solo.wait_for_timer();
    commit_after(30ms);
    EXPECT_EQ(unreported(), 0u);
}

TEST_F(CommitNotice, IsNotPostponedForAVoteOrMembershipChange) {
    saturate();
    commit_after(50us, EntryKind::command);
    EXPECT_EQ(unreported(), 0u);
}

TEST_F(CommitNotice, IsSentWhenAFollowerMayBeWaiting) {
    saturate();
    solo.raft.expedite_commit_notices();
    solo.turn();
    EXPECT_EQ(unreported(), 0u);
}

TEST_F(CommitNotice, IsSentWhenALeadershipTransferBegins) {
    saturate();
    ASSERT_TRUE(solo.raft.transfer_leadership(solo.now, member(3)));
    solo.turn();
    EXPECT_EQ(unreported(), 0u);
}

TEST_F(CommitNotice, RarelyDelaysAProposerThatWaitsForAFollower) {
    for (const int burst : {1, 5, 20, 50}) {
        const Nanos begun = solo.now.monotonic;
        for (int i = 1; i <= 2000; ++i) {
            commit_after(50us);
            if (i % burst == 0 && unreported() > 0) solo.wait_for_timer();
        }
        const Nanos elapsed = solo.now.monotonic - begun;
        EXPECT_LE(elapsed - 2000 * 50us, elapsed / 10) << burst;
    }
}

}  // namespace
}  // namespace quorate::raft::test
