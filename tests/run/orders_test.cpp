// Tests when a member of a volatile standby group waits for orders that it may have missed.
#include <gtest/gtest.h>

#include <algorithm>

#include "apps/run/group_host.h"
#include "quorate/testing.h"

namespace quorate::apps {
namespace {

using namespace std::chrono_literals;

class WaitForOrders : public ::testing::Test {
protected:
    void SetUp() override {
        state.set_name("anna");
        cluster.every(anna, 1ms, [this] { state.update(cluster.now(), group.status()); });
    }
    Coordinator& add(const char* name) {
        return cluster.add({.component = name}, [this](Coordinator& host) {
            ASSERT_TRUE(host.join_group("pump", "A", spec));
        });
    }
    bool wait_ends_within(Duration limit) {
        return cluster.run_until([this] { return !state.awaits_orders(); }, limit);
    }

    const GroupSpec spec{.size = 3};
    testing::Cluster cluster{{.seed = 1}};
    Coordinator& anna = add("anna");
    Coordinator& bert = add("bert");
    Group& group = *anna.get_group("pump", "A");
    GroupHost group_host{group, [](const std::string& warning) { ADD_FAILURE() << warning; }};
    standby::SharedState state{group_host, spec, nullptr};
};

TEST_F(WaitForOrders, BeginsAfterAResetUnlessTheLeaderWasKnownToBeDead) {
    add("third");
    cluster.elect(bert);
    ASSERT_TRUE(wait_ends_within(10s));

    // A member that can receive but not send may lose the quorum while its leader counts as alive.
    for (const bool leader_is_alive : {false, true}) {
        GroupStatus status = group.status();
        state.update(cluster.now(), status);

        status.quorum = false;
        const auto leader = std::ranges::find(status.members, status.leader, &MemberInfo::id);
        ASSERT_NE(leader, status.members.end());
        leader->alive = leader_is_alive;
        state.update(cluster.now(), status);

        status.members.erase(leader);
        status.incarnation = {};
        status.leader = status.id;
        status.quorum = true;
        state.update(cluster.now(), status);
        EXPECT_EQ(state.awaits_orders(), leader_is_alive);
    }
}

TEST_F(WaitForOrders, EndsOneElectionTimeoutAfterTheLastMemberJoinsAGroupThatHasOrders) {
    cluster.run_until_leader();
    const standby::Control orders{.maintenance = {"bert"}, .stamps = {{"bert", 1}}};
    ASSERT_TRUE(group.await(group.registry().commit(
        standby::compare_and_set(standby::control_path, standby::encode(orders), {}))));
    ASSERT_TRUE(cluster.run_until([&] { return state.control() == orders; }));

    add("third");
    ASSERT_TRUE(cluster.run_until([&] { return group.status().members.size() == 3; }));

    EXPECT_FALSE(wait_ends_within(spec.timing.election_max - 10ms));
    EXPECT_TRUE(wait_ends_within(20ms));
}

}  // namespace
}  // namespace quorate::apps
