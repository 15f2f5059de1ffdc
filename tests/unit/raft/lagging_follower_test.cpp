// What a leader retains for a follower that is behind, and what it reports to that follower.
#include <gtest/gtest.h>

#include "tests/unit/raft/solo.h"

namespace quorate::raft::test {
namespace {

/// Member 1 leads and commits with member 2. Member 3 has acknowledged nothing.
Solo leader_without_member_3(bool witness) {
    auto base = std::make_shared<Snapshot>(*founding(members({1, 2, 3}), members({4})));
    if (witness) base->configuration.witnesses = members({3});
    Solo solo(timing(1), base);
    solo.establish({2});
    return solo;
}

void commit_with_member_2(Solo& solo) {
    solo.propose();
    solo.acknowledge(2);
}

void request_snapshot_for_member_3(Solo& solo) {
    AppendReply reply;
    reply.term = solo.raft.term();
    reply.needs_snapshot = true;
    reply.sent = solo.last<Append>(3)->sent;
    solo.hear(3, reply);
    ASSERT_NE(solo.last<InstallSnapshot>(3), nullptr);
}

/// Sets the leader's count of tolerated voter failures (`may_fail`) to 1. Returns the count that
/// its next heartbeat reports to `follower`.
int may_fail_sent_to(Solo& solo, std::uint64_t follower) {
    solo.raft.tell_backing({3, 1});
    solo.forget();
    while (solo.last<Append>(follower) == nullptr) solo.wait_for_timer();
    return solo.last<Append>(follower)->backing.may_fail;
}

TEST(LaggingFollower, LeaderRetainsTheEntriesAfterASnapshotInTransitToAWitness) {
    Solo solo = leader_without_member_3(true);
    commit_with_member_2(solo);
    const Index snapshot = solo.raft.commit_index();
    solo.raft.compact(snapshot, Payload("state"), 0);
    request_snapshot_for_member_3(solo);
    commit_with_member_2(solo);
    EXPECT_EQ(solo.raft.needed_after(solo.now), snapshot);
}

TEST(LaggingFollower, LeaderRetainsTheEntriesAfterTheFoundingSnapshot) {
    Solo solo = leader_without_member_3(false);
    request_snapshot_for_member_3(solo);
    commit_with_member_2(solo);
    EXPECT_EQ(solo.raft.needed_after(solo.now), 0u);
}

TEST(LaggingFollower, LeaderRetainsTheEntriesThatASlowWitnessLacks) {
    Solo solo = leader_without_member_3(true);
    solo.acknowledge(3);
    const Index match = solo.raft.match_index(member(3));
    commit_with_member_2(solo);
    EXPECT_EQ(solo.raft.needed_after(solo.now), match);
}

TEST(LaggingFollower, LeaderReportsZeroToleratedFailuresToAFollowerWithAStaleVoterSet) {
    Solo solo = leader_without_member_3(false);
    solo.acknowledge(4);
    request_snapshot_for_member_3(solo);
    ASSERT_TRUE(solo.raft.change_configuration(solo.now, members({1, 2, 3}), members({4, 5})));
    solo.turn();
    solo.acknowledge(2);
    EXPECT_EQ(may_fail_sent_to(solo, 3), 1) << "a new learner does not change the voters";

    solo.acknowledge(2);
    solo.acknowledge(4);
    ASSERT_TRUE(solo.raft.change_configuration(solo.now, members({1, 2, 4}), members({3, 5})));
    solo.turn();
    EXPECT_EQ(may_fail_sent_to(solo, 3), 0);
    EXPECT_EQ(may_fail_sent_to(solo, 2), 1);
}

}  // namespace
}  // namespace quorate::raft::test
