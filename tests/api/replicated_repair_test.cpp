// Automatic repair never destroys the last copy of an acknowledged command.
#include <stdexcept>
#include <tuple>
#include <utility>

#include "table_group.h"

namespace quorate::testing {
namespace {

class ReplicatedRepair : public ::testing::Test {
protected:
    static void reject_pumps(std::string_view command) {
        if (command.starts_with("pumps")) throw std::runtime_error("disk full");
    }
    /// Advances time by several checkpoints, so that a faulty repair could store a wrong snapshot.
    void pass_checkpoints() { plant.cluster.run_for(20s); }
    void start(const ReplicatedOptions& options = {}) {
        plant.start_replicas(options);
        ASSERT_TRUE(plant.submit(0, "valves 1").ok());
        pass_checkpoints();
    }
    /// Lets member 0 acknowledge a command before the others apply it.
    void acknowledge_alone(const std::string& command) {
        for (const std::size_t i : {1, 2}) plant.cluster.hang(plant.host(i));
        ASSERT_TRUE(plant.submit(0, command).ok());
        plant.cluster.hang(plant.host(0));
        for (const std::size_t i : {1, 2}) plant.cluster.resume(plant.host(i));
    }
    void expect_in_doubt(std::size_t i, const std::string& reason) {
        EXPECT_FALSE(plant[i].replicated.is_current());
        const std::string problem = plant[i].replicated.problem().value_or(Error{}).message;
        EXPECT_NE(problem.find(reason), std::string::npos) << problem;
    }
    void expect_pumps(std::int64_t sum) {
        pass_checkpoints();
        ASSERT_TRUE(plant.await_agreement());
        EXPECT_EQ(plant[1].table.sum("pumps"), sum);
        EXPECT_FALSE(plant[1].replicated.problem());
        EXPECT_EQ(plant.group(1).metrics().machines.at(0).command_bytes, 0u);
    }
    void replace_all(const ReplicatedOptions& options = {}) {
        for (std::size_t i = 0; i < 3; ++i) plant.add_replica(i, options);
    }

    TableGroup plant{3};
};

TEST_F(ReplicatedRepair, FollowersThatThrowOnceDoNotDiscardAHungSubmittersCommand) {
    start();
    for (const std::size_t i : {1, 2}) {
        plant[i].table.before_apply = [first = true](std::string_view command) mutable {
            if (std::exchange(first, false)) reject_pumps(command);
        };
    }
    acknowledge_alone("pumps 11");
    pass_checkpoints();
    EXPECT_TRUE(plant[1].replicated.is_current());
    plant.cluster.resume(plant.host(0));
    expect_pumps(11);
}

TEST_F(ReplicatedRepair, FollowersKeepADepartedSubmittersCommandUntilTheyCanApplyIt) {
    start();
    for (const std::size_t i : {1, 2}) plant[i].table.before_apply = reject_pumps;
    acknowledge_alone("pumps 11");
    plant.stop(0);
    pass_checkpoints();
    expect_in_doubt(1, "disk full");
    for (const std::size_t i : {1, 2}) plant[i].table.before_apply = nullptr;
    expect_pumps(11);
}

TEST_F(ReplicatedRepair, AcknowledgedCommandsSurviveAnUpdateWhoseApplyThrowsOnThem) {
    plant.start_replicas();
    plant.submit_many(0, "pumps 1", 20);
    replace_all();
    for (std::size_t i = 0; i < 3; ++i) plant[i].table.before_apply = reject_pumps;
    pass_checkpoints();
    expect_in_doubt(0, "apply() threw");
    replace_all();
    expect_pumps(20);
}

TEST_F(ReplicatedRepair, APoisonCommandDoesNotBlockReplicasAfterItsSubmitterExits) {
    start();
    for (std::size_t i = 0; i < 3; ++i) plant[i].table.before_apply = reject_pumps;
    plant.cluster.elect(plant.host(1));
    ASSERT_FALSE(plant.group(0).await(plant[0].replicated.submit("pumps 1")));
    plant.stop(0);
    expect_pumps(0);
}

TEST_F(ReplicatedRepair, APoisonCommandDoesNotBlockReplicasAfterTheSubmittingOneIsDestroyed) {
    start();
    for (const std::size_t i : {1, 2}) plant[i].table.before_apply = reject_pumps;
    ASSERT_TRUE(plant[0].replicated.submit("pumps 1"));
    plant.remove_replica(0);
    expect_pumps(0);
    EXPECT_TRUE(plant[1].has_error(ErrorCode::machine_failed, "disk full"));
}

TEST_F(ReplicatedRepair, ReplicasRecoverFromAPoisonCommandWhoseSubmitterCannotRestoreASnapshot) {
    start();
    for (const std::size_t i : {1, 2}) plant[i].table.before_apply = reject_pumps;
    plant.add_replica(0).table.before_restore = [] { throw 7; };
    EXPECT_EQ(plant.submit(0, "pumps 1").error.value().code, ErrorCode::reply_lost);
    pass_checkpoints();
    EXPECT_TRUE(plant[1].replicated.is_current());
}

/// The parameters are whether the group is durable, and whether member 0 is its leader.
class DepartingSubmitter : public ReplicatedRepair,
                           public ::testing::WithParamInterface<std::tuple<bool, bool>> {
protected:
    DepartingSubmitter() {
        plant.spec.durable = std::get<0>(GetParam());
        start();
        plant.cluster.elect(plant.host(std::get<1>(GetParam()) ? 0 : 1));
        // This command starts the next snapshot interval.
        plant.cluster.run_for(1s);
        EXPECT_TRUE(plant.submit(0, "valves 1").ok());
        plant.cluster.run_for(1s);
    }
    void submit_unknown_command() {
        for (const std::size_t i : {1, 2}) plant[i].table.unknown_keys = {"pumps"};
        ASSERT_EQ(plant.submit(0, "pumps 11").data.view(), "11");
    }
    void kill_submitter() {
        plant.cluster.crash(plant.host(0));
        plant.remove_replica(0);
    }
    std::uint64_t command_bytes() { return plant.group(1).metrics().machines.at(0).command_bytes; }
    void expect_recovery_by_an_update() {
        pass_checkpoints();
        EXPECT_TRUE(plant[1].has_error(ErrorCode::diverged, "replies differ"));
        plant.remove_replica(1);
        pass_checkpoints();
        plant.add_replica(1);
        pass_checkpoints();
        plant.add_replica(2);
        expect_pumps(11);
    }
};
INSTANTIATE_TEST_SUITE_P(Groups, DepartingSubmitter,
                         ::testing::Combine(::testing::Bool(), ::testing::Bool()),
                         [](const auto& each) {
                             return std::string(std::get<0>(each.param) ? "durable" : "volatile") +
                                    (std::get<1>(each.param) ? "_leader" : "_follower");
                         });

TEST_P(DepartingSubmitter, LetsOtherReplicasSkipAFailingCommandThatItNeverApplied) {
    for (const std::size_t i : {1, 2}) plant[i].table.before_apply = reject_pumps;
    ASSERT_TRUE(plant[0].replicated.submit("pumps 1"));
    plant.stop(0);
    expect_pumps(0);
    EXPECT_TRUE(plant[1].has_error(ErrorCode::machine_failed, "disk full"));
}

TEST_P(DepartingSubmitter, DoesNotLetReplicasSkipACommandAcknowledgedBeforeItsRestart) {
    for (const std::size_t i : {1, 2}) plant[i].table.before_apply = reject_pumps;
    acknowledge_alone("pumps 11");
    plant.stop(0);
    plant.start(0);
    plant.add_replica(0).table.before_apply = reject_pumps;
    pass_checkpoints();
    plant.stop(0);
    pass_checkpoints();
    expect_in_doubt(1, "disk full");
    plant.add_replica(2);
    expect_pumps(11);
}

TEST_P(DepartingSubmitter, ItsCommandSurvivesACleanStopEvenIfOtherReplicasIgnoreIt) {
    submit_unknown_command();
    ASSERT_TRUE(plant[0].replicated.submit("valves 1"));
    plant.stop(0);
    expect_recovery_by_an_update();
}

TEST_P(DepartingSubmitter, ItsCommandSurvivesACrashEvenIfOtherReplicasIgnoreIt) {
    submit_unknown_command();
    plant.cluster.run_for(200ms);
    kill_submitter();
    expect_recovery_by_an_update();
}

TEST_P(DepartingSubmitter, RecoversACommandAcknowledgedJustBeforeItCrashed) {
    submit_unknown_command();
    kill_submitter();
    pass_checkpoints();
    plant.start(0);
    pass_checkpoints();
    plant.add_replica(0);
    plant.cluster.run_for(11min);
    EXPECT_EQ(plant[0].table.sum("pumps"), 11);
    EXPECT_TRUE(plant[1].has_error(ErrorCode::diverged, "keeps all commands"));
    replace_all();
    expect_pumps(11);
}

TEST_P(DepartingSubmitter, ItsLastCommandSurvivesIfItCrashesRestartsAndThenHangs) {
    submit_unknown_command();
    kill_submitter();
    plant.start(0);
    plant.add_replica(0);
    plant.cluster.run_for(500ms);
    plant.cluster.hang(plant.host(0));
    pass_checkpoints();
    plant.cluster.resume(plant.host(0));
    replace_all();
    expect_pumps(11);
}

TEST_P(DepartingSubmitter, AReplicaThatStillDiffersAfterAReplayIsNotCurrent) {
    // The leader's replica wins a tie, so member 1 must be able to lead while its replica differs.
    replace_all({.required_for_lease = false});
    ASSERT_TRUE(plant.await_agreement());
    plant[2].table.unknown_keys = {"pumps"};
    ASSERT_TRUE(plant.submit(0, "pumps 11").ok());
    kill_submitter();
    pass_checkpoints();
    plant.cluster.elect(plant.host(1));
    pass_checkpoints();
    plant[2].changes.clear();
    pass_checkpoints();
    expect_in_doubt(2, "keeps all commands");
    EXPECT_TRUE(plant[2].changes.empty());
    EXPECT_TRUE(plant[1].replicated.is_current());
    plant[2].table.unknown_keys.clear();
    pass_checkpoints();
    EXPECT_TRUE(plant[2].replicated.is_current());
    EXPECT_FALSE(plant[2].replicated.problem());
    EXPECT_EQ(plant[2].table.sum("pumps"), 11);
}

TEST_P(DepartingSubmitter, ItsLastCommandSurvivesWhileItIsPartitioned) {
    submit_unknown_command();
    plant.cluster.isolate(plant.host(0));
    pass_checkpoints();
    plant.cluster.heal();
    replace_all();
    expect_pumps(11);
}

TEST_P(DepartingSubmitter, ItsCommandSurvivesEvenIfTheOnlyOtherReplicaIgnoresIt) {
    submit_unknown_command();
    plant.remove_replica(2);
    plant.stop(0);
    pass_checkpoints();
    plant.start(0);
    replace_all();
    expect_pumps(11);
}

TEST_P(DepartingSubmitter, ItsCrashDefersCompactionUntilItRestarts) {
    ASSERT_TRUE(plant.submit(0, "pumps 1").ok());
    kill_submitter();
    pass_checkpoints();
    EXPECT_GT(command_bytes(), 0u);
    EXPECT_TRUE(plant[1].replicated.is_current());
    plant.start(0);
    plant.add_replica(0);
    expect_pumps(1);
    EXPECT_TRUE(plant[1].errors.empty());
}

TEST_P(DepartingSubmitter, DefersCompactionForTenMinutesIfItNeverReturns) {
    ASSERT_TRUE(plant.submit(0, "pumps 1").ok());
    kill_submitter();
    plant.cluster.run_for(10min);
    EXPECT_GT(command_bytes(), 0u);
    expect_pumps(1);
}

TEST_F(ReplicatedRepair, DeferredCompactionRejectsNoCommandAndAddsNoSnapshots) {
    start();
    ASSERT_TRUE(plant.submit(0, "pumps 1").ok());
    plant.cluster.crash(plant.host(0));
    plant.remove_replica(0);
    pass_checkpoints();
    std::string large = "pumps 1";
    large.resize(1 << 20, ' ');
    ASSERT_TRUE(plant.submit(1, large).ok());
    int snapshots = 0;
    plant[1].table.before_snapshot = [&] { ++snapshots; };
    pass_checkpoints();
    EXPECT_LE(snapshots, 5);
    EXPECT_GT(plant.group(1).metrics().machines.at(0).command_bytes, large.size());
    for (int i = 0; i < 70; ++i) ASSERT_TRUE(plant.submit(1, large).ok()) << i;
    expect_pumps(72);
}

TEST_F(ReplicatedRepair, ReplicasThatIgnoreACommandDoNotOutvoteItsHungSubmitter) {
    start();
    ASSERT_TRUE(plant.submit(0, "valves 1").ok());
    plant.cluster.run_for(1s);
    for (const std::size_t i : {1, 2}) plant[i].table.unknown_keys = {"pumps"};
    acknowledge_alone("pumps 11");
    pass_checkpoints();
    plant.cluster.resume(plant.host(0));
    pass_checkpoints();
    EXPECT_EQ(plant[0].table.sum("pumps"), 11);
    replace_all();
    expect_pumps(11);
}

TEST_F(ReplicatedRepair, RepliesThatDependOnTheHostDoNotPreventSnapshots) {
    plant.start_replicas();
    plant.cluster.run_for(1s);
    for (std::size_t i = 0; i < 3; ++i) plant[i].table.reply_prefix = std::to_string(i);
    ASSERT_TRUE(plant.submit(0, "pumps 1").ok());
    plant.stop(0);
    expect_pumps(1);
    EXPECT_TRUE(plant[1].errors.empty());
}

TEST_F(ReplicatedRepair, ReportsOnceThatARestoreCannotBeVerified) {
    start();
    SumTable& table = plant.add_replica(1).table;
    table.before_snapshot = [&] {
        if (table.restores > 0) throw 7;
    };
    ASSERT_TRUE(plant.await([&] { return table.restores == 3; }));
    expect_in_doubt(1, "snapshot() threw for the restored state");
    EXPECT_EQ(plant[1].errors.size(), 1u);
}

TEST_F(ReplicatedRepair, ALossyRestoreDoesNotOverwriteTheSnapshot) {
    start();
    ASSERT_TRUE(plant.submit(0, "pumps 50").ok());
    pass_checkpoints();
    for (const std::size_t i : {1, 2}) plant.add_replica(i).table.unknown_keys = {"pumps"};
    ASSERT_TRUE(plant.submit(0, "valves 1").ok());
    pass_checkpoints();
    EXPECT_TRUE(plant[1].has_error(ErrorCode::diverged, "smaller than its snapshot"));
    replace_all();
    expect_pumps(50);
}

TEST_F(ReplicatedRepair, ALossyRestoreInANewVersionDoesNotOverwriteTheOldVersionsSnapshot) {
    start();
    ASSERT_TRUE(plant.submit(0, "pumps 50").ok());
    pass_checkpoints();
    for (const std::size_t i : {1, 2})
        plant.add_replica(i, {.version = 2}).table.unknown_keys = {"pumps"};
    ASSERT_TRUE(plant.submit(0, "valves 1").ok());
    pass_checkpoints();
    plant.cluster.hang(plant.host(0));
    pass_checkpoints();
    plant.cluster.resume(plant.host(0));
    replace_all();
    expect_pumps(50);
}

TEST_F(ReplicatedRepair, ReplicasWithEmptyStateDoNotOutvoteTheOnlyReplicaWithData) {
    for (const Role role : {Role::observer, Role::member}) {
        TableGroup mixed(3);
        if (role == Role::observer) mixed.spec.size = 1;
        mixed.adjust = [role](CoordinatorOptions& options) {
            if (options.component != "host-0") options.role = role;
        };
        for (std::size_t i = 0; i < 3; ++i) mixed.start(i);
        mixed.add_replica(0);
        for (const std::size_t i : {1, 2}) mixed.add_replica(i).table.unknown_keys = {"pumps"};
        ASSERT_TRUE(mixed.await_agreement());
        for (const std::size_t i : {1, 2}) {
            mixed.submit_many(i, "pumps 1", 10);
            mixed.cluster.run_for(20s);
        }
        EXPECT_FALSE(mixed[1].replicated.is_current());
        mixed.add_replica(0);
        ASSERT_TRUE(mixed.await([&] { return mixed[0].replicated.is_current(); }));
        EXPECT_EQ(mixed[0].table.sum("pumps"), 20);
    }
}

TEST_F(ReplicatedRepair, ReplicasThatIgnoreACommandDoNotOutvoteItsSubmitter) {
    start();
    for (const std::size_t i : {1, 2}) plant[i].table.unknown_keys = {"pumps"};
    ASSERT_EQ(plant.submit(0, "pumps 11").data.view(), "11");
    pass_checkpoints();
    EXPECT_EQ(plant[0].table.sum("pumps"), 11);
    plant.remove_replica(0);
    pass_checkpoints();
    expect_in_doubt(1, "lacks the result of a command");
    replace_all();
    expect_pumps(11);
}

TEST_F(ReplicatedRepair, ASubmitterWithIrreproducibleRepliesIsRestoredFromTheMajority) {
    start();
    plant[0].table.before_apply = [&, noise = 0](std::string_view) mutable {
        plant[0].table.sums["pumps"] += ++noise;
    };
    ASSERT_TRUE(plant.submit(0, "pumps 1").ok());
    expect_pumps(1);
    EXPECT_TRUE(plant[0].has_error(ErrorCode::diverged));
    EXPECT_EQ(plant[1].changes, std::vector{true});
}

TEST_F(ReplicatedRepair, OldVersionReplicasDoNotDiscardTheCommandOfAStoppedNewVersionReplica) {
    start({.version = 1});
    for (const std::size_t i : {1, 2}) plant[i].table.unknown_keys = {"pumps"};
    plant.add_replica(0, {.version = 2});
    acknowledge_alone("pumps 11");
    plant.stop(0);
    pass_checkpoints();
    EXPECT_TRUE(plant[1].has_error(ErrorCode::machine_failed, "data of a newer version"));
    for (const std::size_t i : {1, 2}) plant.add_replica(i, {.version = 2});
    expect_pumps(11);
}

TEST_F(ReplicatedRepair, ADowngradePreservesTheNewerVersionsCommandsAndSnapshot) {
    plant.start_replicas({.version = 2});
    ASSERT_TRUE(plant.await([&] { return plant[0].replicated.common_version() == 2; }));
    plant.submit_many(0, "pumps 1", 20);
    for (const bool has_snapshot : {false, true}) {
        replace_all({.version = 1});
        for (std::size_t i = 0; i < 3; ++i) plant[i].table.unknown_keys = {"pumps"};
        pass_checkpoints();
        if (!has_snapshot) expect_in_doubt(0, "need version 2");
        EXPECT_EQ(plant.submit(0, "valves 1").ok(), has_snapshot);
        pass_checkpoints();
        replace_all({.version = 2});
        expect_pumps(20);
    }
}

TEST_F(ReplicatedRepair, ARollingUpdateMayChangeTheSnapshotFormatAndRaisesCommonVersionLast) {
    start({.version = 1});
    for (std::size_t i = 0; i < 3; ++i) {
        EXPECT_EQ(plant[0].replicated.common_version(), 1u);
        plant.add_replica(i, {.version = 2}).table.padding = 3;
        for (std::size_t k = 0; k < 3; ++k) ASSERT_TRUE(plant.submit(k, "pumps 1").ok());
        pass_checkpoints();
        for (std::size_t k = 0; k < 3; ++k) {
            EXPECT_TRUE(plant[k].replicated.is_current());
            EXPECT_TRUE(plant[k].errors.empty()) << plant[k].errors.front().message;
        }
    }
    EXPECT_EQ(plant[0].replicated.common_version(), 2u);
    expect_pumps(9);
}

TEST_F(ReplicatedRepair, DifferentInitialStatesAreRepairedEvenWithoutSnapshotComparison) {
    plant.start_all();
    replace_all({.compare_snapshots = false});
    plant[0].table.sums["pumps"] = 100;
    ASSERT_TRUE(plant.submit(0, "pumps 1").ok());
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_TRUE(plant[0].has_error(ErrorCode::diverged) || plant[1].has_error(ErrorCode::diverged));
}

}  // namespace
}  // namespace quorate::testing
