// Tests the quorum events of a member that is partitioned from the leader, but not from the others.
#include <map>
#include <set>

#include "table_group.h"

namespace quorate::testing {
namespace {

enum class CutDirection { both, from_leader, to_leader };

std::ostream& operator<<(std::ostream& out, CutDirection direction) {
    if (direction == CutDirection::both) return out << "both_directions";
    return out << (direction == CutDirection::from_leader ? "from_leader" : "to_leader");
}

class CutFromLeader : public ::testing::TestWithParam<CutDirection> {
protected:
    /// Partitions `members` from the leader, member 0, for longer than refound_after. Expects each
    /// to report the lost quorum promptly and only once, and to rejoin without a group reset.
    static void expect_one_prompt_report(TableGroup& plant, const std::set<std::size_t>& members) {
        Cluster& cluster = plant.cluster;
        cluster.run_for(2s);
        cluster.elect(plant.host(0));
        cluster.run_for(1s);
        const auto events = std::make_shared<std::map<std::size_t, std::string>>();
        for (const std::size_t i : members) {
            plant.group(i).on_quorum_lost([=](const QuorumLost&) { (*events)[i] += "lost "; });
            plant.group(i).on_quorum_regained(
                [=](const QuorumRegained&) { (*events)[i] += "regained "; });
            plant.group(i).on_group_reset([=](const GroupReset&) { (*events)[i] += "reset "; });
            if (GetParam() != CutDirection::to_leader)
                cluster.partition_one_way({plant.host(0)}, {plant.host(i)});
            if (GetParam() != CutDirection::from_leader)
                cluster.partition_one_way({plant.host(i)}, {plant.host(0)});
        }
        // A member that still hears the leader notices nothing until it is evicted.
        cluster.run_for(GetParam() == CutDirection::to_leader ? 2500ms : 1000ms);
        const auto reports_quorum = [&](std::size_t i) { return plant.group(i).has_quorum(); };
        for (int step = 0; step < 250; ++step) {
            ASSERT_TRUE(std::ranges::none_of(members, reports_quorum)) << "step " << step;
            ASSERT_TRUE(plant.group(0).am_leader());
            cluster.run_for(100ms);
        }
        for (const std::size_t i : members) EXPECT_EQ((*events)[i], "lost ");
        cluster.heal();
        cluster.run_for(5s);
        for (const std::size_t i : members) EXPECT_EQ((*events)[i], "lost regained ");
    }
};

TEST_P(CutFromLeader, AFollowerReportsTheLostQuorumAndKeepsItsState) {
    for (const bool durable : {false, true}) {
        TableGroup plant(3);
        plant.spec.durable = durable;
        plant.start_replicas();
        ASSERT_TRUE(plant.submit(0, "pumps 1").ok());
        expect_one_prompt_report(plant, {2});
        EXPECT_TRUE(plant.submit(2, "pumps 1").ok());
        EXPECT_EQ(plant[2].table.sum("pumps"), 2);
    }
}

TEST_P(CutFromLeader, TwoFollowersInAGroupOfFiveReportTheLostQuorum) {
    TableGroup plant(5);
    plant.start_all();
    expect_one_prompt_report(plant, {3, 4});
}

TEST_P(CutFromLeader, AWitnessAndAnObserverReportTheLostQuorum) {
    TableGroup plant(3);
    plant.adjust = [](CoordinatorOptions& options) {
        if (options.component == "host-2") options.role = Role::witness;
        if (options.component == "host-3") options.role = Role::observer;
    };
    plant.start_all();
    plant.start(3);
    expect_one_prompt_report(plant, {2, 3});
}

INSTANTIATE_TEST_SUITE_P(Each, CutFromLeader,
                         ::testing::Values(CutDirection::both, CutDirection::from_leader,
                                           CutDirection::to_leader));

}  // namespace
}  // namespace quorate::testing
