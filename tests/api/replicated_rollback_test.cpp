// Tests that a state machine's data stays usable by a version that may return.
#include "table_group.h"

namespace quorate::testing {
namespace {

class ReplicatedRollback : public ::testing::Test {
protected:
    void SetUp() override {
        plant.spec.durable = true;
        plant.start_replicas({.version = 1});
        ASSERT_TRUE(plant.submit(0, "a 1").ok());
        plant.cluster.run_for(7s);
    }
    /// Version 2 writes snapshots that version 1 rejects.
    void add(std::size_t i, std::uint32_t version, std::uint32_t rollback_version = 0) {
        SumTable& table =
            plant.add_replica(i, {.version = version, .rollback_version = rollback_version}).table;
        if (version == 2) table.padding = 1;
    }
    void update_all(std::uint32_t rollback_version) {
        for (std::size_t i = 0; i < 3; ++i) {
            add(i, 2, rollback_version);
            ASSERT_TRUE(plant.await_agreement());
        }
        plant.cluster.run_for(1s);
    }
    std::uint64_t command_bytes() const {
        return plant.group(0).metrics().machines.at(0).command_bytes;
    }

    TableGroup plant{3};
};

TEST_F(ReplicatedRollback, AllMachinesCanFallBackUntilTheUpdateIsConfirmed) {
    update_all(1);
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    plant.cluster.run_for(30s);
    EXPECT_EQ(plant[0].replicated.common_version(), 1U);
    EXPECT_EQ(plant.group(0).metrics().machines.at(0).replicas.at(0).version, 2U);
    EXPECT_GT(command_bytes(), 0U);
    for (std::size_t i = 0; i < 3; ++i) plant.stop(i);
    for (std::size_t i = 0; i < 3; ++i) {
        plant.start(i);
        add(i, 1);
    }
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant.submit(1, "a 1").data.view(), "3");
    plant.cluster.run_for(7s);
    EXPECT_EQ(command_bytes(), 0U);
    for (std::size_t i = 0; i < 3; ++i) EXPECT_TRUE(plant[i].errors.empty());
}

TEST_F(ReplicatedRollback, TheHoldEndsWithTheLastConfirmationAndDoesNotReturn) {
    update_all(1);
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    for (std::size_t i = 0; i < 3; ++i) {
        EXPECT_EQ(plant[0].replicated.common_version(), 1U);
        plant[i].replicated.confirm_update();
        plant.cluster.run_for(12s);
    }
    EXPECT_EQ(plant[0].replicated.common_version(), 2U);
    EXPECT_EQ(command_bytes(), 0U);
    add(1, 2, 1);
    plant.cluster.run_for(1s);
    EXPECT_EQ(plant[1].replicated.common_version(), 2U) << "version 1 cannot read the snapshot";
}

TEST_F(ReplicatedRollback, AConfirmedMachinesRestartKeepsTheHoldOfAnAbsentOne) {
    update_all(1);
    for (const std::size_t i : {0, 1}) plant[i].replicated.confirm_update();
    plant.cluster.run_for(1s);
    plant.stop(2);
    plant.cluster.run_for(5s);
    add(0, 2, 1);
    plant.cluster.run_for(3s);
    plant[0].replicated.confirm_update();
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    plant.cluster.run_for(30s);
    EXPECT_EQ(plant[0].replicated.common_version(), 1U);
    plant.start(2);
    add(2, 1);
    EXPECT_TRUE(plant.await([&] { return plant[2].replicated.is_current(); }));
    EXPECT_EQ(plant[2].table.sum("a"), 2);
}

TEST_F(ReplicatedRollback, RejectsARollbackToANewerVersion) {
    add(0, 2, 3);
    EXPECT_EQ(plant[0].replicated.problem().value().code, ErrorCode::bad_argument);
}

class LostObserver : public ReplicatedRollback {
protected:
    /// Disconnects an observer of version 1, and then updates the members.
    void SetUp() override {
        ReplicatedRollback::SetUp();
        Coordinator& host = plant.cluster.add({.component = "robot"}, [this](Coordinator& robot) {
            (void)robot.join_group("plant", "A", plant.spec, {.role = Role::observer});
        });
        observer.emplace(*host.get_group("plant", "A"), ReplicatedOptions{.version = 1});
        ASSERT_TRUE(plant.await([this] { return observer->replicated.is_current(); }));
        plant.cluster.run_for(1s);
        plant.cluster.isolate(host);
        plant.cluster.run_for(3s);
        update_all(0);
        ASSERT_TRUE(plant.submit(0, "a 1").ok());
    }

    std::optional<TableReplica> observer;
};

TEST_F(LostObserver, WorksAgainIfItReturnsWithinTenMinutes) {
    plant.cluster.run_for(1min);
    EXPECT_EQ(plant[0].replicated.common_version(), 1U);
    plant.cluster.heal();
    EXPECT_TRUE(plant.await(
        [this] { return observer->replicated.is_current() && observer->table.sum("a") == 2; }));
}

TEST_F(LostObserver, DelaysTheUpdateForTenMinutes) {
    plant.cluster.run_for(9min);
    EXPECT_EQ(plant[0].replicated.common_version(), 1U);
    plant.cluster.run_for(90s);
    EXPECT_EQ(plant[0].replicated.common_version(), 2U);
    EXPECT_EQ(command_bytes(), 0U);
}

}  // namespace
}  // namespace quorate::testing
