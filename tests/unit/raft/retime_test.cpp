// A node changes its timing while its peers still use the previous one.
#include <gtest/gtest.h>

#include "tests/unit/raft/solo.h"

namespace quorate::raft::test {
namespace {

void slow_down(Solo& solo, Index since = 0) {
    solo.raft.retime(solo.now, 300ms, 1s, 2s, since);
    solo.turn();
}

void acknowledge_for(Solo& solo, std::uint64_t from, Nanos promised_for) {
    AppendReply reply = solo.acknowledgement(from);
    reply.promised_for = promised_for;
    solo.hear(from, reply);
}

TEST(Retime, LeaseUsesTheShorterOfTheLeadersAndTheFollowersTimeouts) {
    Solo solo;
    solo.establish();
    slow_down(solo);
    acknowledge_for(solo, 2, 100ms);
    acknowledge_for(solo, 3, 100ms);
    EXPECT_EQ(solo.raft.lease_until(), solo.now.elapsed + 99ms);
    acknowledge_for(solo, 2, 24h);
    EXPECT_EQ(solo.raft.lease_until(), solo.now.elapsed + 990ms);
}

TEST(Retime, AcknowledgementWithAnExpiredLeaseGrantDoesNotAdvanceTheCommitIndex) {
    Solo solo;
    solo.establish();
    slow_down(solo);
    const Index index = solo.propose();
    solo.wait(200ms);
    acknowledge_for(solo, 2, 150ms);
    EXPECT_LT(solo.raft.commit_index(), index);
    acknowledge_for(solo, 3, 1s);
    EXPECT_EQ(solo.raft.commit_index(), index);
}

TEST(Retime, VoteWithAnExpiredLeaseGrantDoesNotElect) {
    Solo solo;
    slow_down(solo);
    solo.raft.campaign(solo.now, Trigger::founding);
    solo.turn();
    ElectionReply vote{.term = 1, .granted = true, .sent = solo.now.elapsed, .promised_for = 150ms};
    solo.wait(200ms);
    solo.hear(2, vote);
    EXPECT_EQ(solo.raft.role(), Role::candidate);
    vote.promised_for = 1s;
    solo.hear(3, vote);
    EXPECT_EQ(solo.raft.role(), Role::leader);
}

TEST(Retime, FasterTimingDoesNotShortenAnExistingLeaseGrant) {
    Solo solo;
    solo.hear(2, append_of(1, 0, 0));
    const Nanos promised = solo.raft.promised_until();
    solo.raft.retime(solo.now, 5ms, 15ms, 30ms, 0);
    solo.hear(2, append_of(1, 0, 0));
    EXPECT_EQ(solo.last<AppendReply>(2)->promised_for, 15ms);
    EXPECT_EQ(solo.raft.promised_until(), promised);
}

TEST(Retime, GrantsALongerLeaseOnlyOnceTheNewTimingIsStored) {
    Solo solo;
    slow_down(solo, 1);
    solo.hear(2, append_of(1, 0, 0));
    EXPECT_EQ(solo.last<AppendReply>(2)->promised_for, 150ms);
    solo.hear(2, append_of(1, 0, 0, {command(1, 1)}));
    solo.hear(2, append_of(1, 1, 1));
    EXPECT_EQ(solo.last<AppendReply>(2)->promised_for, 1s);
}

TEST(Retime, LeaderSendsHeartbeatsAtItsFastestFollowersRate) {
    Solo solo;
    solo.establish();
    slow_down(solo);
    acknowledge_for(solo, 2, 150ms);
    EXPECT_EQ(solo.raft.next_deadline(), solo.now.monotonic + 50ms);
    acknowledge_for(solo, 2, 1s);
    solo.wait_for_timer();
    EXPECT_EQ(solo.raft.next_deadline(), solo.now.monotonic + 300ms);
}

TEST(Retime, NewLeaderWaitsOutAPreviousLeaseWhoseLengthItLearnsAfterTheElection) {
    Solo solo;
    solo.raft.campaign(solo.now, Trigger::founding);
    solo.turn();
    solo.hear(2,
              ElectionReply{.term = 1, .granted = true, .sent = solo.now.elapsed, .owed = 900ms});
    solo.raft.expect_leases_of(solo.now, 1s);
    const Nanos elected = solo.now.elapsed;
    while (solo.raft.lease_until() <= solo.now.elapsed) {
        ASSERT_LT(solo.now.elapsed, elected + 1s);
        solo.wait_for_timer();
        solo.acknowledge(2);
    }
    EXPECT_GE(solo.now.elapsed, elected + 900ms);
}

}  // namespace
}  // namespace quorate::raft::test
