// Tests that am_leader() is true only once the component's replicas, mirrors and registry include
// the former leaders' writes.
#include <algorithm>
#include <array>
#include <stdexcept>

#include "table_group.h"

namespace quorate::testing {
namespace {

class LeaseData : public ::testing::Test {
protected:
    LeaseData() {
        plant.start_all();
        cluster.elect(plant.host(0));
    }
    void add_replicas(const ReplicatedOptions& options = {}) {
        for (std::size_t i = 0; i < 3; ++i) plant.add_replica(i, options);
        ASSERT_TRUE(plant.await_agreement());
        ASSERT_TRUE(gets_lease(0));
    }
    /// Makes member 1 the leader, and waits until Raft's lease must have begun.
    void hand_over() {
        ASSERT_TRUE(group(0).await(group(0).transfer_leadership(group(1).id())));
        cluster.run_for(1s);
        ASSERT_EQ(group(1).leader(), group(1).id());
    }
    void set_limit(const std::string& value) {
        Registry& registry = group(0).registry();
        ASSERT_TRUE(group(0).await(registry.find("/limit") ? registry.set("/limit", value)
                                                           : registry.create("/limit", value)));
    }
    bool gets_lease(std::size_t i) {
        return cluster.run_until([&] { return group(i).am_leader(); }, 100ms);
    }
    Group& group(std::size_t i) { return plant.group(i); }

    TableGroup plant{3};
    Cluster& cluster = plant.cluster;
    const std::array<std::byte, 16> block{std::byte{7}};
};

TEST_F(LeaseData, WaitsUntilTheReplicaHasAppliedThePredecessorsCommands) {
    add_replicas();
    cluster.hang(plant.host(1));
    ASSERT_TRUE(plant.submit(0, "limit 5").ok());
    hand_over();
    EXPECT_FALSE(group(1).am_leader());
    EXPECT_FALSE(group(1).status().lease);
    EXPECT_NE(group(1).status().waiting_for.find("replica \"table\""), std::string::npos);
    cluster.resume(plant.host(1));
    ASSERT_TRUE(gets_lease(1));
    EXPECT_EQ(plant[1].table.sum("limit"), 5);
}

TEST_F(LeaseData, WaitsForTheLastCommandOfADispatchThatIsSplitUp) {
    add_replicas();
    cluster.set_dispatcher(plant.host(1), [&] { plant.host(1).dispatch({}, 1); });
    cluster.hang(plant.host(1));
    plant.submit_many(0, "limit 1", 50);
    hand_over();
    cluster.resume(plant.host(1));
    ASSERT_TRUE(gets_lease(1));
    EXPECT_EQ(plant[1].table.sum("limit"), 50);
}

TEST_F(LeaseData, NeedsNoDispatchIfTheComponentHasMissedNothing) {
    add_replicas();
    ASSERT_TRUE(plant.submit(0, "limit 5").ok());
    set_limit("40");
    cluster.run_for(100ms);
    ASSERT_TRUE(group(1).registry().find("/limit"));
    cluster.hang(plant.host(1));
    hand_over();
    EXPECT_TRUE(group(1).am_leader());
}

TEST_F(LeaseData, WaitsForARegistryThatTheComponentHasRead) {
    ASSERT_FALSE(group(1).registry().find("/limit"));
    cluster.hang(plant.host(1));
    set_limit("0");
    hand_over();
    EXPECT_FALSE(group(1).am_leader());
    cluster.resume(plant.host(1));
    ASSERT_TRUE(gets_lease(1));
    EXPECT_EQ(group(1).registry().find("/limit").data(), "0");
}

TEST_F(LeaseData, TheFirstReadOfTheRegistryIsCurrentWithoutADispatch) {
    cluster.hang(plant.host(1));
    set_limit("0");
    hand_over();
    EXPECT_TRUE(group(1).am_leader());
    EXPECT_EQ(group(1).registry().find("/limit").data(), "0");
    EXPECT_TRUE(group(1).am_leader());
}

TEST_F(LeaseData, WaitsUntilAViewsHandlerHasRunAlthoughAnAwaitHasTheTree) {
    std::string limit;
    const View view = group(1).registry().watch(
        "/limit", [&](const Change& change) { limit = change.node.data(); });
    cluster.run_for(100ms);
    cluster.hang(plant.host(1));
    set_limit("0");
    hand_over();
    cluster.resume(plant.host(1));
    ASSERT_TRUE(group(1).await(group(1).sync()));
    ASSERT_EQ(limit, "");
    cluster.sleep(plant.host(1), 100ms);
    EXPECT_FALSE(group(1).am_leader());
    ASSERT_TRUE(gets_lease(1));
    EXPECT_EQ(limit, "0");
}

TEST_F(LeaseData, WritesAndCheckpointsDoNotInterruptTheLease) {
    add_replicas({.snapshot_after_bytes = 100});
    Mirror mirror(group(0), "pid", block.size());
    set_limit("0");
    ASSERT_TRUE(gets_lease(0));
    cluster.add_invariant("member 0 holds the lease", [&] { return group(0).am_leader(); });
    for (int round = 0; round < 20; ++round) {
        plant.submit_many(round % 3, "limit 1", 20);
        set_limit(std::to_string(round));
        EXPECT_TRUE(mirror.publish(block));
        cluster.sleep(plant.host(0), 30ms);
    }
}

TEST_F(LeaseData, ACheckpointThatOvertakesTheHoldersReplicaDoesNotInterruptTheLease) {
    add_replicas({.snapshot_after_bytes = 100});
    cluster.hang(plant.host(0));
    plant.submit_many(1, "limit 1", 50);
    cluster.run_for(8s);
    const int restores = plant[0].table.restores;
    plant[0].table.before_restore = [&] { cluster.sleep(plant.host(0), 10ms); };
    int lease_events = 0;
    group(0).on_lease([&](const LeaseChanged&) { ++lease_events; });
    cluster.resume(plant.host(0));
    cluster.run_for(1s);
    ASSERT_EQ(plant[0].table.restores, restores + 1);
    EXPECT_EQ(lease_events, 0);
}

TEST_F(LeaseData, CreatingAReplicaOrAMirrorSuspendsTheLeaseButMovesNoLeadership) {
    const FencingToken token = *group(0).fencing_token();
    plant.add_replica(1);
    ASSERT_TRUE(plant.submit(1, "limit 5").ok());
    plant.add_replica(0);
    EXPECT_FALSE(group(0).am_leader());
    cluster.sleep(plant.host(0), 3s);
    EXPECT_FALSE(group(0).am_leader());
    ASSERT_TRUE(gets_lease(0));
    EXPECT_EQ(plant[0].table.sum("limit"), 5);

    const Mirror mirror(group(0), "pid", block.size());
    EXPECT_FALSE(group(0).am_leader());
    ASSERT_TRUE(gets_lease(0));
    EXPECT_EQ(group(0).fencing_token(), token);
}

TEST_F(LeaseData, DataThatIsNotRequiredLeavesTheLeaseAlone) {
    plant.add_replica(0, {.required_for_lease = false});
    const Mirror mirror(group(0), "pid", block.size(), {.required_for_lease = false});
    EXPECT_TRUE(group(0).am_leader());
}

TEST_F(LeaseData, ALateMirrorCannotOverwriteItsPeersBlock) {
    Mirror first(group(0), "pid", block.size());
    ASSERT_TRUE(gets_lease(0));
    ASSERT_TRUE(first.publish(block));
    hand_over();
    Mirror late(group(1), "pid", block.size());
    EXPECT_FALSE(late.publish(std::array<std::byte, 16>{}));
    ASSERT_TRUE(gets_lease(1));
    std::array<std::byte, 16> read{};
    ASSERT_TRUE(late.read(read));
    EXPECT_EQ(read, block);
}

TEST_F(LeaseData, AMemberWhoseMirrorIsTooSmallIsNotGivenLeadership) {
    Mirror large(group(0), "pid", block.size());
    ASSERT_TRUE(gets_lease(0));
    ASSERT_TRUE(large.publish(block));
    const Mirror small(group(1), "pid", 8);
    group(1).set_priority(9);
    cluster.run_for(5s);
    EXPECT_TRUE(group(0).am_leader());
    EXPECT_NE(group(1).status().waiting_for.find("exceeds its capacity"), std::string::npos);
}

TEST_F(LeaseData, NoMemberHoldsTheLeaseIfNoReplicaCanRestoreAndStatusSaysWhy) {
    add_replicas({.snapshot_after_bytes = 1});
    ASSERT_TRUE(plant.submit(0, "limit 5").ok());
    cluster.run_for(1s);
    for (std::size_t i = 0; i < 3; ++i) {
        plant.add_replica(i).table.before_restore = [] { throw std::runtime_error("old format"); };
    }
    EXPECT_FALSE(cluster.run_until(
        [&] {
            return cluster.leader() != nullptr &&
                   cluster.leader()->get_group("plant", "A")->am_leader();
        },
        15s));
    for (std::size_t i = 0; i < 3; ++i)
        EXPECT_NE(group(i).status().waiting_for.find("old format"), std::string::npos);

    plant[2].table.before_restore = nullptr;
    ASSERT_TRUE(cluster.run_until([&] { return group(2).am_leader(); }, 3s));
    EXPECT_EQ(plant[2].table.sum("limit"), 5);
}

TEST_F(LeaseData, ALeaderThatCallsButNeverTakesItsDataHandsOverForGood) {
    add_replicas();
    ASSERT_FALSE(group(1).registry().find("/limit"));
    // The control loop is alive, but never dispatches.
    cluster.after(0s, [&] {
        for (int cycle = 0; cycle < 600; ++cycle) {
            EXPECT_FALSE(group(1).am_leader());
            cluster.sleep(plant.host(1), 100ms);
        }
    });
    cluster.after(1s, [&] { group(0).registry().create("/limit", "0"); });
    cluster.after(2s, [&] { group(1).set_priority(9); });
    int cycles_without_lease = 0;
    cluster.every(100ms, [&] { cycles_without_lease += cluster.leader() == nullptr; });
    cluster.run_for(55s);
    EXPECT_GE(cycles_without_lease, 90);
    EXPECT_LE(cycles_without_lease, 110);
}

TEST_F(LeaseData, AComponentThatPullsItsEventsIsWokenForTheRegistry) {
    group(1).pull_events();
    ASSERT_FALSE(group(1).registry().find("/limit"));
    set_limit("0");
    hand_over();
    ASSERT_FALSE(group(1).am_leader());
    const Duration began = cluster.now();
    while (!group(1).am_leader()) {
        plant.host(1).dispatch(1s);
        while (group(1).next_event()) {
        }
    }
    EXPECT_LT(cluster.now() - began, 10ms);
}

TEST_F(LeaseData, AFormerLeaderWhoseReplicaStaysOutdatedIsNotGivenLeadershipAgain) {
    add_replicas();
    group(0).set_priority(9);
    cluster.after(0s, [&] {
        for (int cycle = 0; cycle < 600; ++cycle) {
            group(0).am_leader();
            cluster.sleep(plant.host(0), 100ms);
        }
    });
    // After the outage, a replica is current only once it has been dispatched.
    cluster.after(1s, [&] { cluster.isolate(plant.host(0)); });
    cluster.after(1600ms, [&] { cluster.heal(); });
    int cycles_without_lease = 0;
    cluster.every(100ms, [&] { cycles_without_lease += cluster.leader() == nullptr; });
    cluster.run_for(55s);
    EXPECT_LE(cycles_without_lease, 120);
}

TEST_F(LeaseData, TheStartOfALeaseThatHasEndedIsNotDispatched) {
    std::vector<bool> events;
    group(1).on_lease([&](const LeaseChanged& lease) { events.push_back(lease.held); });
    cluster.hang(plant.host(1));
    hand_over();
    ASSERT_TRUE(group(1).am_leader());
    group(1).resign(1s);
    cluster.run_for(2s);
    cluster.resume(plant.host(1));
    cluster.run_for(1s);
    EXPECT_EQ(events, std::vector{false});
    cluster.elect(plant.host(1));
    cluster.elect(plant.host(0));
    EXPECT_EQ(events, (std::vector{false, true, false}));
}

TEST_F(LeaseData, ALeaseWhoseEventCameDuringASuspensionIsReportedOnce) {
    std::optional<Mirror> mirror;
    std::vector<bool> events;
    group(1).on_leader_elected([&](const LeaderElected&) { mirror.emplace(group(1), "pid", 8); });
    group(1).on_lease([&](const LeaseChanged& lease) {
        events.push_back(lease.held);
        EXPECT_EQ(group(1).am_leader(), lease.held);
    });
    cluster.run_for(100ms);
    cluster.hang(plant.host(1));
    hand_over();
    cluster.resume(plant.host(1));
    cluster.run_for(1s);
    ASSERT_EQ(std::ranges::count(events, true), 1);
    EXPECT_TRUE(events.back());
}

TEST(LeaseDataAfterAPowerCut, ANewMirrorDoesNotWaitForAVoterThatStaysOff) {
    TableGroup plant{3};
    plant.spec.durable = true;
    plant.start_all();
    for (std::size_t i = 0; i < 3; ++i) plant.cluster.power_off(plant.host(i));
    const Mirror first(plant.start(0), "pid", 8);
    const Mirror second(plant.start(1), "pid", 8);
    EXPECT_TRUE(plant.cluster.run_until(
        [&] { return plant.group(0).am_leader() || plant.group(1).am_leader(); }, 3s));
}

/// Each controller counts up in both its replica and the registry while it holds the lease, and
/// dispatches only once per cycle.
struct CountingController {
    CountingController(Coordinator& host, Cluster& cluster, std::int64_t& acknowledged)
        : group(host.join_group("plant", "A", {.durable = true})), replica(group) {
        cluster.every(host, 20ms, [this, &host, &cluster, &acknowledged] {
            cluster.sleep(host, 15ms);
            const std::optional<FencingToken> token = group.fencing_token();
            if (!token) return;
            if (std::exchange(last_token, token) != token) {
                ++activations;
                EXPECT_GE(replica.table.sum("count"), acknowledged);
                EXPECT_GE(group.registry().find("/log").children().size(), acknowledged);
            }
            const std::int64_t next = replica.table.sum("count") + 1;
            if (group.await(group.registry().create("/log/entry-", "",
                                                    {.sequential = true, .make_parents = true})) &&
                group.await(replica.replicated.submit_as_leader("count 1")) &&
                group.fencing_token() == token) {
                acknowledged = std::max(acknowledged, next);
            }
        });
    }

    Group& group;
    TableReplica replica;
    std::optional<FencingToken> last_token;
    static inline int activations = 0;
};

TEST(LeaseDataUnderFaults, EachNewLeaseHolderReadsAllAcknowledgedWrites) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        std::int64_t acknowledged = 0;
        Cluster cluster{{.seed = seed}};
        for (int i = 0; i < 3; ++i) {
            cluster.add({.data_dir = "data"}, [&](Coordinator& host) {
                cluster.make<CountingController>(host, cluster, acknowledged);
            });
        }
        cluster.run_with_faults(60s, [] { return !::testing::Test::HasFailure(); });
        EXPECT_GT(acknowledged, 100);
    }
    EXPECT_GT(CountingController::activations, 20);
}

}  // namespace
}  // namespace quorate::testing
