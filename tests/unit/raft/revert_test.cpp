// A member is reverted to an earlier state together with its memory (raft/forks.cpp).
#include <gtest/gtest.h>

#include "tests/unit/payload_lists.h"
#include "tests/unit/raft/cluster.h"

namespace quorate::raft::test {
namespace {

/// Three voters and the learner 4.
class Reverted : public ::testing::Test {
protected:
    struct Image {
        Raft raft;
        Entries applied;
        std::vector<Entry> entries;
    };

    Reverted() { cluster.run(100ms); }

    Image image_of(std::uint64_t id) {
        return {cluster.raft(id), cluster.node(id).applied, cluster.node(id).entries};
    }
    void revert(std::uint64_t id, const Image& image) {
        Cluster::Node& node = cluster.node(id);
        node.raft = std::make_unique<Raft>(image.raft);
        node.applied = image.applied;
        node.entries = image.entries;
    }
    /// Commits "acknowledged" on all voters, and reverts the leader to the time before that.
    void revert_leader() {
        const Image image = image_of(leader);
        cluster.propose(leader, "acknowledged");
        cluster.run(10ms);
        ASSERT_TRUE(cluster.applied(leader, "acknowledged"));
        revert(leader, image);
    }
    void expect_the_majoritys_history() {
        cluster.run(3s);
        cluster.propose(cluster.await_leader(), "last");
        cluster.run(1s);
        EXPECT_TRUE(cluster.all_applied("acknowledged"));
        EXPECT_TRUE(cluster.all_applied("last"));
        for (std::uint64_t id = 1; id <= 4; ++id) EXPECT_FALSE(cluster.applied(id, "late")) << id;
    }

    Cluster cluster{3, 1};
    const std::uint64_t leader = cluster.await_leader();
};

TEST_F(Reverted, LeaderWithAPrefixOfTheLogStepsDown) {
    revert_leader();
    EXPECT_TRUE(cluster.run_until([&] { return cluster.leader() != leader; }, 60ms));
    expect_the_majoritys_history();
}

TEST_F(Reverted, LeaderGetsNoAcknowledgementOrLeaseForAnotherEntry) {
    revert_leader();
    cluster.propose(leader, "late");
    cluster.run(5ms);
    EXPECT_EQ(cluster.raft(leader).lease_until(), base::long_ago);
    EXPECT_EQ(cluster.raft(leader).reverts_noticed(), 1U);
    expect_the_majoritys_history();
}

TEST_F(Reverted, LeaderNoticesAForkInsideARun) {
    const auto propose_run = [&](const std::string& middle) {
        ASSERT_TRUE(
            cluster.raft(leader).propose(cluster.now(), payload_list_of({"same", middle, "same"})));
        cluster.turn(leader);
    };
    const Image image = image_of(leader);
    propose_run("acknowledged");
    cluster.run(10ms);
    revert(leader, image);
    propose_run("late");
    cluster.run(5ms);
    EXPECT_EQ(cluster.raft(leader).reverts_noticed(), 1U);
    expect_the_majoritys_history();
}

TEST_F(Reverted, LeaderReplacesItsEntryAfterTheOthersHaveElected) {
    revert_leader();
    cluster.isolate({leader});
    cluster.propose(leader, "late");
    cluster.run(2s);
    cluster.heal();
    expect_the_majoritys_history();
}

TEST_F(Reverted, LeaderCannotWinAnElectionWithItsLongerLog) {
    revert_leader();
    // Only the reverted member's campaign gets through.
    cluster.passes = [&](std::uint64_t from, std::uint64_t, const Message& message) {
        return std::holds_alternative<ElectionReply>(message) ||
               (from == leader && std::holds_alternative<ElectionRequest>(message));
    };
    for (int i = 0; i < 3; ++i) cluster.propose(leader, "late");
    cluster.run(2s);
    cluster.passes = {};
    expect_the_majoritys_history();
}

TEST_F(Reverted, LearnerReplacesTheEntriesThatOnlyItHasReceived) {
    cluster.isolate({4});
    revert_leader();
    cluster.isolate({leader, 4});
    cluster.propose(leader, "late");
    cluster.run(2s);
    ASSERT_EQ(cluster.raft(4).log().last_index(), cluster.raft(leader).log().last_index());
    cluster.heal();
    expect_the_majoritys_history();
}

TEST_F(Reverted, FollowerCatchesUpWithWhatItHadAcknowledged) {
    const std::uint64_t follower = cluster.other_than({leader, 4});
    const Image image = image_of(follower);
    cluster.propose(leader, "acknowledged");
    cluster.run(10ms);
    revert(follower, image);
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.raft(leader).lacks_acknowledged(member(follower)); }, 200ms));
    expect_the_majoritys_history();
    EXPECT_EQ(cluster.leader(), leader);
    EXPECT_FALSE(cluster.raft(leader).lacks_acknowledged(member(follower)));
}

TEST_F(Reverted, RestartedFollowerAdoptsTheLeadersChecksum) {
    const std::uint64_t follower = cluster.other_than({leader, 4});
    const Index index = cluster.propose(leader, "acknowledged").value_or(0);
    cluster.run(10ms);
    for (Entry& entry : cluster.node(follower).entries) entry.checksum = 0;  // as on a real disk
    cluster.restart(follower);
    cluster.run(500ms);
    EXPECT_NE(cluster.raft(follower).log().checksum_at(index), 0U);
    EXPECT_EQ(cluster.raft(follower).log().checksum_at(index),
              cluster.raft(leader).log().checksum_at(index));
    EXPECT_EQ(cluster.leader(), leader);
}

}  // namespace
}  // namespace quorate::raft::test
