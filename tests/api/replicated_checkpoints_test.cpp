// Tests what periodic checkpoints upload, and snapshots that are taken in the background.
#include <stdexcept>

#include "table_group.h"

namespace quorate::testing {
namespace {

class LargeTable : public ::testing::Test {
protected:
    static constexpr std::size_t padding = 100'000;

    void start(const ReplicatedOptions& options = {}) {
        plant.start_all();
        for (std::size_t i = 0; i < 3; ++i) add(i, options);
        ASSERT_TRUE(plant.await([&] { return stored().snapshot_bytes >= padding; }));
        ASSERT_TRUE(plant.await_agreement());
    }
    SumTable& add(std::size_t i, const ReplicatedOptions& options = {}) {
        SumTable& table = plant.add_replica(i, options).table;
        table.padding = padding;
        table.in_background = in_background;
        return table;
    }
    MachineStatus stored() const {
        const auto machines = plant.group(0).metrics().machines;
        return machines.empty() ? MachineStatus{} : machines.front();
    }
    void submit_and_wait(Duration time) {
        ASSERT_TRUE(plant.submit(0, "a 1").ok());
        plant.cluster.run_for(time);
    }

    TableGroup plant{3};
    bool in_background = false;
};

TEST_F(LargeTable, PeriodicCheckpointsCompareWithoutUploading) {
    start();
    int snapshots = 0;
    plant[1].table.before_snapshot = [&] { ++snapshots; };
    for (int i = 0; i < 4; ++i) submit_and_wait(6s);
    plant.cluster.run_for(30s);
    EXPECT_EQ(snapshots, 4) << "one for each command, and none while idle";
    EXPECT_EQ(stored().command_bytes, 4 * 48U);
}

TEST_F(LargeTable, KeepsAShortIntervalBetweenComparisons) {
    start({.snapshot_interval = 100ms});
    int snapshots = 0;
    plant[1].table.before_snapshot = [&] { ++snapshots; };
    for (int i = 0; i < 5; ++i) submit_and_wait(200ms);
    EXPECT_EQ(snapshots, 5);
}

TEST(LoneLargeTable, ReplaysAfterEachTransientException) {
    TableGroup plant(1);
    plant.start_all();
    SumTable& table = plant.add_replica(0).table;
    table.padding = 100'000;
    ASSERT_TRUE(plant.await_agreement());
    for (int round = 1; round <= 2; ++round) {
        table.before_apply = [&table, is_first = true](std::string_view) mutable {
            if (std::exchange(is_first, false)) throw std::runtime_error("transient");
        };
        EXPECT_FALSE(plant.submit(0, "a 1").ok());
        plant.cluster.run_for(20s);
        ASSERT_TRUE(plant.submit(0, "b 1").ok());
        plant.cluster.run_for(20s);
        EXPECT_EQ(table.sum("a"), round);
    }
}

TEST_F(LargeTable, UploadsOnceTheCommandsAmountToHalfOfTheSnapshot) {
    start();
    plant.submit_many(0, "a 1" + std::string(1000, ' '), 40);
    plant.cluster.run_for(7s);
    EXPECT_GT(stored().command_bytes, 40'000U);
    plant.submit_many(0, "a 1" + std::string(1000, ' '), 10);
    plant.cluster.run_for(7s);
    EXPECT_EQ(stored().command_bytes, 0U);
}

TEST_F(LargeTable, UploadsOnceACommandIsADayOld) {
    start();
    submit_and_wait(6s);
    const auto let_pass = [&](Duration time) {
        for (std::size_t i = 0; i < 3; ++i) plant.cluster.step_clock(plant.host(i), time);
        plant.cluster.run_for(6s);
    };
    let_pass(23h);
    EXPECT_EQ(stored().command_bytes, 48U);
    let_pass(1h);
    EXPECT_EQ(stored().command_bytes, 0U);
}

TEST_F(LargeTable, DetectsAndRepairsDivergenceWithinOneInterval) {
    start();
    submit_and_wait(6s);
    plant[2].table.sums["noise"] = 1;
    submit_and_wait(6s);
    EXPECT_TRUE(plant[2].has_error(ErrorCode::diverged));
    EXPECT_EQ(plant[2].table.sums, plant[0].table.sums);
    EXPECT_EQ(stored().command_bytes, 0U);
}

TEST_F(LargeTable, ComparesARestartedReplicaWithoutANewCommand) {
    start();
    submit_and_wait(6s);
    ASSERT_EQ(stored().command_bytes, 48U);
    SumTable& table = add(2);
    table.before_apply = [&table](std::string_view) { table.sums["noise"] = 1; };
    plant.cluster.run_for(4s);
    EXPECT_TRUE(plant[2].has_error(ErrorCode::diverged));
    EXPECT_EQ(table.sums, plant[0].table.sums);
}

TEST_F(LargeTable, UploadsForANewVersionSoThatItsCommandsDoNotBlockARollback) {
    start({.version = 1});
    for (std::size_t i = 0; i < 3; ++i) add(i, {.version = 2});
    ASSERT_TRUE(plant.await([&] { return plant[0].replicated.common_version() == 2; }));
    submit_and_wait(7s);
    EXPECT_EQ(stored().command_bytes, 0U);
    submit_and_wait(7s);
    EXPECT_EQ(stored().command_bytes, 48U);
}

TEST(TransferMetrics, ShowAnUploadAndANewcomersSnapshot) {
    TableGroup plant(3, {.seed = 1, .network = {.min_delay = 10ms, .max_delay = 10ms}});
    plant.start_all();
    const auto shows = [&](TransferKind kind, const std::string& name) {
        for (std::size_t i = 0; i < 3; ++i) {
            for (const TransferStatus& each : plant.group(i).metrics().transfers) {
                if (each.kind != kind || each.done_bytes == 0) continue;
                EXPECT_EQ(each.name, name);
                EXPECT_LT(each.done_bytes, each.total_bytes);
                EXPECT_NEAR(static_cast<double>(each.total_bytes), 2e6, 1e4);
                EXPECT_GT(each.bytes_per_second, 0);
                return true;
            }
        }
        return false;
    };
    for (std::size_t i = 0; i < 3; ++i) plant.add_replica(i).table.padding = 2'000'000;
    EXPECT_TRUE(plant.await([&] { return shows(TransferKind::upload, "table"); }));
    plant.cluster.run_for(2s);
    plant.stop(2);
    plant.start(2);
    EXPECT_TRUE(plant.await([&] { return shows(TransferKind::snapshot, "host-2"); }));
    EXPECT_TRUE(plant.await(
        [&] { return plant.group(2).status().waiting_for.ends_with("bytes have arrived"); }));
}

TEST_F(LargeTable, ABackgroundSnapshotHasTheStateOfItsCheckpoint) {
    in_background = true;
    start({.snapshot_after_bytes = 1});
    plant[1].table.in_background = false;
    plant[0].table.before_snapshot = [] { ADD_FAILURE() << "a checkpoint has called snapshot()"; };
    plant.submit_many(0, "a 1" + std::string(1000, ' '), 500);
    plant.cluster.run_for(7s);
    EXPECT_LT(stored().command_bytes, padding / 2);
    EXPECT_GT(plant[0].table.background_snapshots, 1);
    for (std::size_t i = 0; i < 3; ++i) EXPECT_TRUE(plant[i].errors.empty());
    plant[0].table.before_snapshot = nullptr;
    add(2);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant[2].table.sum("a"), 500);
}

TEST_F(LargeTable, AnExceptionInTheBackgroundIsReportedAndPasses) {
    in_background = true;
    start();
    plant[1].table.in_the_background = [] { throw std::runtime_error("no memory"); };
    submit_and_wait(6s);
    EXPECT_TRUE(plant[1].has_error(ErrorCode::machine_failed, "snapshot() threw: no memory"));
    plant[1].table.in_the_background = nullptr;
    submit_and_wait(12s);
    EXPECT_FALSE(plant[1].replicated.problem());
}

}  // namespace
}  // namespace quorate::testing
