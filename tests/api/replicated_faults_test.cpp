// Replicated state machines whose user code misbehaves.
#include <stdexcept>
#include <utility>

#include "table_group.h"

namespace quorate::testing {
namespace {

constexpr ReplicatedOptions quick_checks{.snapshot_interval = 20ms};

void throw_on_poison(std::string_view command) {
    if (command.starts_with("poison")) throw std::runtime_error("cannot digest it");
}

/// Submits commands until each of the three replicas has taken three snapshots, which shows that
/// all of them take part in checkpoints.
void await_checkpoints(TableGroup& plant) {
    int snapshots[3] = {};
    for (std::size_t i = 0; i < 3; ++i) {
        plant[i].table.before_snapshot = [&count = snapshots[i]] { ++count; };
    }
    while (*std::min_element(snapshots, snapshots + 3) < 3 && !::testing::Test::HasFailure()) {
        ASSERT_TRUE(plant.submit(0, "warm 1").ok());
    }
    ASSERT_TRUE(plant.await_agreement());
    for (std::size_t i = 0; i < 3; ++i) {
        plant[i].table.before_snapshot = nullptr;
        plant[i].table.restores = 0;  // A replica may have been restored before it attached.
    }
}

TEST(ReplicatedFaults, ReportsADifferentInitialStateBeforeAnyCommand) {
    TableGroup plant(3);
    plant.start_all();
    plant.add_replica(0).table.sums["preset"] = 1;
    int snapshots = 0;
    plant[0].table.before_snapshot = [&] { ++snapshots; };
    ASSERT_TRUE(plant.await([&] { return snapshots == 2; }));
    plant.add_replica(1);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_TRUE(plant[0].has_error(ErrorCode::diverged) || plant[1].has_error(ErrorCode::diverged));
}

TEST(ReplicatedFaults, ReportsNoDivergenceIfSnapshotComparisonIsDisabled) {
    TableGroup plant(3);
    plant.start_replicas({.snapshot_interval = 20ms, .compare_snapshots = false});
    plant[1].table.padding = 5;
    await_checkpoints(plant);
    for (std::size_t i = 0; i < 3; ++i) EXPECT_TRUE(plant[i].errors.empty());
}

TEST(ReplicatedFaults, RestoresTheOnlyReplicaWhoseApplyThrew) {
    TableGroup plant(3);
    plant.start_replicas(quick_checks);
    await_checkpoints(plant);
    plant[1].table.before_apply = throw_on_poison;
    EXPECT_EQ(plant.submit(0, "poison 7").data.view(), "7");
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant[1].table.sum("poison"), 7);
    EXPECT_TRUE(plant[1].has_error(ErrorCode::machine_failed, "apply() threw"));
    EXPECT_TRUE(plant[1].has_error(ErrorCode::machine_failed, "cannot digest it"));
    EXPECT_FALSE(plant[1].replicated.problem());
    EXPECT_TRUE(plant[0].errors.empty());
    EXPECT_EQ(plant[0].table.restores, 0);
}

TEST(ReplicatedFaults, ContinuesAfterACommandForWhichAllReplicasThrew) {
    TableGroup plant(3);
    plant.start_replicas();
    for (std::size_t i = 0; i < 3; ++i) plant[i].table.before_apply = throw_on_poison;
    const RequestDone done = plant.submit(0, "poison 7");
    ASSERT_TRUE(done.error);
    EXPECT_EQ(done.error->code, ErrorCode::machine_failed);
    EXPECT_EQ(plant.submit(1, "a 1").data.view(), "1");
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_FALSE(plant[2].table.sums.contains("poison"));
}

TEST(ReplicatedFaults, DoesNotLetALoneFaultyReplicaOverwriteAnAcknowledgedCommand) {
    TableGroup plant(3);
    plant.start_all();
    plant.add_replica(0);
    plant.add_replica(1).table.before_apply = throw_on_poison;
    ASSERT_TRUE(plant.await_agreement());
    plant.cluster.hang(plant.host(1));
    ASSERT_TRUE(plant.submit(0, "poison 7").ok());
    plant.remove_replica(0);
    plant.cluster.resume(plant.host(1));
    int snapshots = 0;
    plant[1].table.before_snapshot = [&] { ++snapshots; };
    ASSERT_TRUE(plant.await([&] { return snapshots >= 3; }));
    EXPECT_FALSE(plant[1].replicated.is_current());
    const RequestDone sync = plant.outcome_of(
        [&](Completion done) { return plant[1].replicated.sync(std::move(done)); });
    EXPECT_EQ(sync.error->code, ErrorCode::machine_failed);
    plant.add_replica(2);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant[1].table.sum("poison"), 7);
}

TEST(ReplicatedFaults, ALoneReplicaUndoesATransientExceptionByReplaying) {
    TableGroup plant(1);
    plant.start_all();
    // The first command is submitted before the replica attaches, and so creates the machine.
    SumTable& table = plant.add_replica(0).table;
    table.before_apply = [&table, first = true](std::string_view) mutable {
        if (!std::exchange(first, false)) return;
        table.sums["half-applied"] = 1;
        throw std::bad_alloc();
    };
    EXPECT_EQ(plant.submit(0, "a 1").error->code, ErrorCode::machine_failed);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(table.sums, (std::map<std::string, std::int64_t>{{"a", 1}}));
    table.before_apply = throw_on_poison;
    EXPECT_EQ(plant.submit(0, "poison 1").error->code, ErrorCode::machine_failed);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant.submit(0, "a 1").data.view(), "2");
}

TEST(ReplicatedFaults, DoesNotLetOneReplicaOutvoteTwoSlowOnes) {
    TableGroup plant(3);
    plant.start_replicas(quick_checks);
    await_checkpoints(plant);
    for (const std::size_t i : {1, 2}) plant.cluster.hang(plant.host(i));
    plant[0].table.before_apply = [&](std::string_view) { plant[0].table.sums["noise"] = 1; };
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    // Keep both replicas hung for much longer than a majority would wait for a slow replica.
    plant.cluster.run_for(1min);
    for (const std::size_t i : {1, 2}) plant.cluster.resume(plant.host(i));
    ASSERT_TRUE(plant.await([&] { return plant[0].has_error(ErrorCode::diverged); }));
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_FALSE(plant[1].table.sums.contains("noise"));
}

TEST(ReplicatedFaults, StopsAReplicaUntilItsRestoreAcceptsASnapshot) {
    TableGroup plant(3);
    plant.start_all();
    plant.add_replica(0, {.snapshot_after_bytes = 1000});
    plant.submit_many(0, "a 1", 1000);
    TableReplica& late = plant.add_replica(1);
    late.table.before_restore = [] { throw std::invalid_argument("unknown format"); };
    ASSERT_TRUE(plant.await([&] { return !late.errors.empty(); }));
    EXPECT_TRUE(late.has_error(ErrorCode::machine_failed, "restore() rejected the snapshot"));
    EXPECT_TRUE(late.has_error(ErrorCode::machine_failed, "unknown format"));
    EXPECT_EQ(plant.submit(1, "a 1").error->code, ErrorCode::machine_failed);
    plant.submit_many(0, "a 1", 100);
    EXPECT_FALSE(late.replicated.is_current());
    EXPECT_TRUE(late.table.infos.empty());
    late.table.before_restore = nullptr;
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(late.table.sum("a"), 1100);
    EXPECT_TRUE(plant[0].errors.empty());
}

TEST(ReplicatedFaults, RejectsCommandsOnceFailingSnapshotsLetTheCommandLogFillUp) {
    TableGroup plant(1);
    plant.start_replicas();
    plant[0].table.before_snapshot = [] { throw 7; };
    std::string command = "a 1";
    command.resize(1 << 20, ' ');
    RequestDone done;
    for (int i = 0; i < 70 && done.ok(); ++i) done = plant.submit(0, command);
    ASSERT_TRUE(done.error);
    EXPECT_EQ(done.error->code, ErrorCode::would_block);
    EXPECT_EQ(plant[0].table.sum("a"), 64);
    EXPECT_TRUE(plant[0].has_error(ErrorCode::machine_failed, "snapshot() threw"));
    EXPECT_TRUE(plant[0].replicated.is_current());
    plant[0].table.before_snapshot = nullptr;
    const Duration deadline = plant.cluster.now() + 30s;
    while (!done.ok() && plant.cluster.now() < deadline) {
        plant.cluster.run_for(100ms);
        done = plant.submit(0, "a 1");
    }
    EXPECT_EQ(done.data.view(), "65");
}

TEST(ReplicatedFaults, ReportsAStateOverTheLimitAndKeepsTheCommands) {
    TableGroup plant(3);
    plant.start_all();
    plant.add_replica(0, quick_checks);
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    plant[0].table.padding = max_snapshot_bytes;
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    EXPECT_TRUE(plant.await(
        [&] { return plant[0].has_error(ErrorCode::too_large, "exceeds the limit of 512 MiB"); }));
    plant[0].table.padding = 0;
    plant.add_replica(1);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant[1].table.sum("a"), 2);
}

}  // namespace
}  // namespace quorate::testing
