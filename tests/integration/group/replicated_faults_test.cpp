// Replicated state machines whose user code misbehaves, on real threads. The other cases are in
// tests/api/replicated_faults_test.cpp.
#include <gtest/gtest.h>
#include <poll.h>

#include "replicated_table.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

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

TEST(ReplicatedFaults, ReportsDivergenceAndRestoresTheMinority) {
    TableGroup plant(3);
    plant.start_replicas(quick_checks);
    await_checkpoints(plant);
    const std::size_t odd = plant.await_leader();
    plant[odd].table.before_apply = [&](std::string_view) { plant[odd].table.sums["noise"] = 1; };
    ASSERT_TRUE(plant.submit((odd + 1) % 3, "a 1").ok());
    ASSERT_TRUE(plant.await([&] { return plant[odd].table.restores > 0; }));
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_FALSE(plant[odd].table.sums.contains("noise"));
    EXPECT_EQ(plant[odd].table.sum("a"), 1);
    EXPECT_TRUE(plant[odd].has_error(ErrorCode::diverged, "this replica's state differs"));
    const std::string named = "the state of member \"host-" + std::to_string(odd) + "\" differs";
    for (const std::size_t other : {(odd + 1) % 3, (odd + 2) % 3}) {
        EXPECT_TRUE(
            plant.await([&] { return plant[other].has_error(ErrorCode::diverged, named); }));
        EXPECT_EQ(plant[other].table.restores, 0);
    }
}

TEST(ReplicatedFaults, AwaitReturnsRepliesWhileALoneReplicaKeepsThrowing) {
    TableGroup plant(1);
    plant.start_replicas();
    Group& group = plant.host(0).group;
    SumTable& table = plant[0].table;
    table.before_apply = throw_on_poison;
    for (int i = 1; i <= 500; ++i) {
        ASSERT_TRUE(plant[0].replicated.submit("poison 1"));
        const auto done = group.await(plant[0].replicated.submit("a 1"));
        ASSERT_TRUE(done) << done.error().message;
        ASSERT_EQ(done->data.view(), std::to_string(i));
    }
    EXPECT_LT(table.infos.size(), 20'000u) << "snapshots keep the replays short";
}

TEST(ReplicatedFaults, WakesASleepingComponentToRetryARestore) {
    TableGroup plant(1);
    plant.start_replicas({.snapshot_after_bytes = 1000});
    plant.submit_many(0, "a 1", 1000);
    TableReplica& next = plant.add_replica(0);
    next.table.before_restore = [first = true]() mutable {
        if (std::exchange(first, false)) throw std::bad_alloc();
    };
    for (pollfd readable{next.group.descriptor(), POLLIN, 0}; !next.replicated.is_current();) {
        ASSERT_EQ(poll(&readable, 1, 20'000), 1);
        plant.host(0).coordinator.dispatch();
    }
    EXPECT_EQ(next.table.sum("a"), 1000);
}

}  // namespace
}  // namespace quorate::testing
