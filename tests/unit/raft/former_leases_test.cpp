// A leader that was replaced because its host refused connections may be alive and still hold its
// lease. Leases must not overlap, so the next leader waits until the old one has expired.
#include <gtest/gtest.h>

#include "tests/unit/raft/cluster.h"

namespace quorate::raft::test {
namespace {

/// Member 1 follows 2, whose endpoint then refuses connections.
struct Refused : Solo {
    Refused() {
        hear(2, append_of(1, 0, 0));
        wait(50ms);
        raft.declare_dead(now, member(2));
    }
    bool has_lease() const { return raft.lease_until() > now.elapsed; }
};

/// Returns the local duration after which `time` has passed on any peer's clock, which may be
/// slower by the configured drift.
Nanos by_any_clock(Nanos time) {
    return Nanos(static_cast<Nanos::rep>(static_cast<double>(time.count()) / 0.99) + 1);
}

TEST(FormerLease, VoteAfterARefusedConnectionReportsTheRemainingLease) {
    Refused solo;
    solo.hear(3, vote_for(2));
    ASSERT_TRUE(solo.last<ElectionReply>(3)->granted);
    EXPECT_EQ(solo.last<ElectionReply>(3)->owed, 100ms);
}

TEST(FormerLease, EndsWhenItsLeaderAnnouncesLeaving) {
    Refused solo;
    solo.raft.declare_dead(solo.now, member(2), Proof::farewell);
    solo.hear(3, vote_for(2));
    ASSERT_TRUE(solo.last<ElectionReply>(3)->granted);
    EXPECT_EQ(solo.last<ElectionReply>(3)->owed, 0ms);
}

TEST(FormerLease, EndsWhenItsLeaderTransfersLeadership) {
    Solo solo;
    solo.hear(2, append_of(1, 0, 0));
    ElectionRequest chosen = vote_for(2);
    chosen.handed_on = 1;
    solo.hear(3, chosen);
    ASSERT_TRUE(solo.last<ElectionReply>(3)->granted);
    EXPECT_EQ(solo.last<ElectionReply>(3)->owed, 0ms);
}

TEST(FormerLease, SurvivesALeadershipTransferInALaterTerm) {
    Refused solo;
    solo.hear(3, append_of(2, 0, 0));
    ElectionRequest chosen = vote_for(3);
    chosen.handed_on = 2;
    solo.hear(2, vote_for(3));
    solo.hear(4, chosen);
    ASSERT_TRUE(solo.last<ElectionReply>(4)->granted);
    EXPECT_EQ(solo.last<ElectionReply>(4)->owed, 100ms) << "2 led term 1, and handed nothing on";
}

TEST(FormerLease, DelaysTheNewLeadersLeaseButNotItsCommits) {
    Refused solo;
    solo.wait_for_timer();
    solo.grant(3);
    ASSERT_EQ(solo.raft.role(), Role::candidate);
    solo.grant(3);
    ASSERT_EQ(solo.raft.role(), Role::leader);
    solo.acknowledge(3);
    EXPECT_TRUE(solo.raft.established());
    EXPECT_FALSE(solo.has_lease());
    EXPECT_EQ(solo.last<Append>(3)->owed, 100ms) << "who leads next has to know";
    while (!solo.has_lease()) {
        ASSERT_LE(solo.now.elapsed, Solo::start().elapsed + 150ms);
        solo.wait_for_timer();
        solo.acknowledge(3);
    }
    EXPECT_GE(solo.now.elapsed, Solo::start().elapsed + 150ms) << "what 1 had promised 2";
}

TEST(FormerLease, DelaysALeaderThatLearnedOfItOnlyFromAVote) {
    Solo solo;
    while (solo.raft.role() != Role::pre_candidate) solo.wait_for_timer();
    solo.grant(3);
    ElectionReply vote;
    vote.term = solo.raft.term();
    vote.granted = true;
    vote.sent = solo.last<ElectionRequest>(3)->sent;
    vote.owed = 80ms;
    solo.hear(3, vote);
    solo.acknowledge(3);
    ASSERT_TRUE(solo.raft.established());
    EXPECT_EQ(solo.raft.lease_until(), base::long_ago);
    solo.wait_for_timer();
    solo.acknowledge(3);
    solo.wait_for_timer();
    EXPECT_EQ(solo.now.elapsed, vote.sent + by_any_clock(80ms));
    EXPECT_GT(solo.raft.lease_until(), solo.now.elapsed);
}

TEST(FormerLease, IsPassedOnByALeaderToItsFollowers) {
    Solo solo;
    Append append = append_of(1, 0, 0);
    append.owed = 60ms;
    solo.hear(2, append);
    solo.wait(20ms);
    solo.raft.declare_dead(solo.now, member(2), Proof::farewell);
    solo.hear(3, vote_for(2));
    ASSERT_TRUE(solo.last<ElectionReply>(3)->granted);
    EXPECT_EQ(solo.last<ElectionReply>(3)->owed, by_any_clock(60ms) - 20ms);
}

TEST(FormerLease, IsCappedAtTheLengthOfOneLeaseGrant) {
    Solo solo;
    Append append = append_of(1, 0, 0);
    append.owed = 1h;
    solo.hear(2, append);
    solo.raft.declare_dead(solo.now, member(2), Proof::farewell);
    solo.hear(3, vote_for(2));
    EXPECT_EQ(solo.last<ElectionReply>(3)->owed, by_any_clock(150ms));
}

TEST(FormerLease, NeverOverlapsTheNextLeaseIfItsLeaderIsFirewalled) {
    // The cluster checks at every step that no two leases overlap.
    Cluster cluster(3);
    const std::uint64_t walled = cluster.await_leader();
    cluster.run(200ms);
    ASSERT_GT(cluster.raft(walled).lease_until(), cluster.now().elapsed);
    cluster.isolate({walled});
    for (std::uint64_t id = 1; id <= 3; ++id) {
        if (id == walled) continue;
        cluster.raft(id).declare_dead(cluster.now(), member(walled));
        cluster.turn(id);
    }
    const Nanos refused = cluster.now().monotonic;
    cluster.run_until([&] { return cluster.leader() != walled && cluster.leader() != 0; });
    EXPECT_LT(cluster.now().monotonic - refused, 20ms);
    EXPECT_NE(cluster.await_leader(), walled);
}

}  // namespace
}  // namespace quorate::raft::test
