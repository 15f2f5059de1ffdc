// Monitoring and removing state machines, and tying the lease to a replica.
#include <stdexcept>

#include "table_group.h"

namespace quorate::testing {
namespace {

TEST(ReplicatedOperation, ShowsDivergedFailedAndStalledReplicasAtEveryMember) {
    TableGroup plant(5);
    plant.start_replicas();
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    plant.cluster.run_for(10s);
    plant[1].table.sums["noise"] = 1;
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    ASSERT_TRUE(plant.await_agreement());
    plant.add_replica(2).table.before_restore = [] { throw std::runtime_error("bad\n\xff"); };
    plant.cluster.hang(plant.host(3));
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    plant.cluster.run_for(10s);
    const auto replica = [&](std::size_t i) {
        const auto all = plant.group(4).metrics().machines.at(0).replicas;
        const auto found = std::ranges::find(all, plant.group(i).id(), &ReplicaStatus::id);
        return found == all.end() ? ReplicaStatus{} : *found;
    };
    EXPECT_TRUE(replica(0).current);
    EXPECT_EQ(replica(0).problem, "");
    EXPECT_TRUE(replica(1).problem.starts_with("diverged"));
    EXPECT_TRUE(replica(2).problem.starts_with("restore() rejected"));
    EXPECT_TRUE(replica(3).problem.starts_with("stalled"));
    EXPECT_EQ(replica(3).lag_bytes, 48u);
    plant.remove_replica(2);
    plant.cluster.resume(plant.host(3));
    plant.cluster.run_for(1min);
    EXPECT_EQ(replica(1).problem + replica(3).problem, "");
    EXPECT_FALSE(replica(2).id);
}

TEST(ReplicatedOperation, APreferredMemberLeadsOnlyWithItsRequiredReplica) {
    TableGroup plant(3);
    plant.start_replicas({.snapshot_after_bytes = 1, .required_for_lease = true});
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    ASSERT_TRUE(plant.group(0).set_priority(200));
    plant.cluster.run_for(10s);
    const auto has_lease = [&](std::size_t i) {
        return plant.group(i).fencing_token().has_value();
    };
    ASSERT_TRUE(has_lease(0));
    plant.add_replica(0, {.required_for_lease = true}).table.before_restore = [] { throw 7; };
    ASSERT_TRUE(plant.await([&] { return has_lease(1) || has_lease(2); }));
    EXPECT_FALSE(plant.await([&] { return has_lease(0); }));
    plant[0].table.before_restore = nullptr;
    ASSERT_TRUE(plant.await([&] { return has_lease(0); }));
    EXPECT_TRUE(plant[0].replicated.is_current());
}

TEST(ReplicatedOperation, RemovalFreesTheName) {
    TableGroup plant(3);
    plant.start_all();
    for (int i = 0; i < 140; ++i) {
        Group& group = plant.group(i % 3);
        TableReplica batch(group, {}, "batch-" + std::to_string(i));
        if (i % 2 == 0) {
            ASSERT_TRUE(group.await(batch.replicated.submit("a 1")));
        }
        ASSERT_TRUE(group.await(batch.replicated.remove()));
        plant.cluster.run_for(i % 4 < 2 ? 0ms : 500ms);
    }
    EXPECT_TRUE(plant.group(0).metrics().machines.empty());
}

TEST(ReplicatedOperation, RemovalStopsEvenAReplicaThatSeesOnlyTheNextMachine) {
    TableGroup plant(3);
    plant.start_replicas();
    ASSERT_TRUE(plant.submit(0, "a 5").ok());
    plant.cluster.hang(plant.host(2));
    ASSERT_TRUE(plant.group(0).await(plant[0].replicated.remove()));
    plant.cluster.run_for(5s);
    EXPECT_TRUE(plant.group(0).metrics().machines.empty());
    plant.add_replica(0);
    EXPECT_EQ(plant.submit(0, "a 1").data.view(), "1");
    plant.cluster.resume(plant.host(2));
    for (const std::size_t i : {1, 2}) {
        ASSERT_TRUE(plant.await([&] { return plant[i].has_error(ErrorCode::lost, "removed"); }));
        EXPECT_FALSE(plant[i].replicated.is_current());
        EXPECT_FALSE(plant[i].replicated.submit("a 1"));
    }
}

}  // namespace
}  // namespace quorate::testing
