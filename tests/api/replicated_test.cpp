// Replicated state machines: commands, replies, snapshots and catching up.
#include <stdexcept>

#include "table_group.h"

namespace quorate::testing {
namespace {

constexpr ReplicatedOptions frequent_snapshots{.snapshot_after_bytes = 2000};

TEST(Replicated, InternalTrafficIsInvisibleToTheGroupsHandlersAndRegistry) {
    TableGroup plant(3);
    plant.start_replicas(frequent_snapshots);
    int messages = 0;
    int outcomes = 0;
    Group& group = plant.group(1);
    group.on_message([&](const Message&) { ++messages; });
    group.on_request_done([&](const RequestDone&) { ++outcomes; });
    TableReplica second(group, {}, "second");
    plant.submit_many(0, "a 1", 500);
    EXPECT_EQ(plant
                  .outcome_of([&](Completion done) {
                      return second.replicated.submit("b 7", std::move(done));
                  })
                  .data.view(),
              "7");
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant[1].table.sums, (std::map<std::string, std::int64_t>{{"a", 500}}));
    EXPECT_EQ(second.table.sums, (std::map<std::string, std::int64_t>{{"b", 7}}));
    EXPECT_EQ(messages, 0);
    EXPECT_EQ(outcomes, 1) << "only the component's own request";
    EXPECT_TRUE(group.registry().find("/").children().empty());
}

TEST(Replicated, StartsBeforeTheGroupFormsAndMakesProgressInsideAwait) {
    TableGroup plant(1);
    Group& group = plant.start(0);
    TableReplica& replica = plant.add_replica(0, frequent_snapshots);
    EXPECT_FALSE(replica.replicated.is_current());
    ASSERT_TRUE(group.await(group.sync()));
    EXPECT_TRUE(replica.replicated.is_current());
    int snapshots = 0;
    replica.table.before_snapshot = [&] { ++snapshots; };
    for (int i = 1; i <= 500; ++i) {
        const auto done = group.await(replica.replicated.submit("a 1"));
        ASSERT_TRUE(done) << done.error().message;
        ASSERT_EQ(done->data.view(), std::to_string(i));
    }
    EXPECT_GT(snapshots, 2);
}

TEST(Replicated, RestoresALateJoinerFromMembersThatRunNoReplica) {
    TableGroup plant(3);
    plant.start(0);
    plant.start(1);
    plant.add_replica(0, frequent_snapshots);
    ASSERT_TRUE(plant.await_agreement());
    plant.submit_many(0, "a 1", 2000);
    plant.remove_replica(0);
    plant.start(2);
    TableReplica& late = plant.add_replica(2);
    ASSERT_TRUE(plant.await([&] { return late.replicated.is_current(); }));
    EXPECT_EQ(late.table.sum("a"), 2000);
    EXPECT_EQ(late.table.restores, 1);
    EXPECT_LT(late.table.infos.size(), 1000u) << "snapshots have replaced most commands";
    EXPECT_EQ(late.changes, std::vector{true});
}

TEST(Replicated, WorksWhileTheLeaderRunsNoReplica) {
    TableGroup plant(3);
    plant.start_all();
    plant.cluster.elect(plant.host(0));
    plant.add_replica(1, frequent_snapshots);
    plant.submit_many(1, "a 1", 1000);
    plant.add_replica(2, frequent_snapshots);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant.submit(2, "a 1").data.view(), "1001");
    EXPECT_EQ(plant.cluster.leader(), &plant.host(0));
}

TEST(Replicated, ReportsAnErrorAtAWitnessAndWorksAtTheOtherMembers) {
    TableGroup plant(3);
    plant.adjust = [](CoordinatorOptions& options) {
        if (options.component == "host-2") options.role = Role::witness;
    };
    plant.start_all();
    TableReplica witness(plant.group(2));
    plant.add_replica(0, frequent_snapshots);
    plant.add_replica(1, frequent_snapshots);
    plant.submit_many(0, "a 1", 500);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_TRUE(witness.has_error(ErrorCode::bad_argument, "a witness holds no state machine"));
    EXPECT_FALSE(witness.replicated.is_current());
    EXPECT_TRUE(witness.table.infos.empty());
}

TEST(Replicated, CountsCommandsAgainstTheDispatchLimit) {
    TableGroup plant(1);
    plant.start_replicas();
    Coordinator& coordinator = plant.host(0);
    std::vector<std::string> replies;
    for (int i = 0; i < 100; ++i) {
        plant[0].replicated.submit(
            "a 1", [&](const RequestDone& done) { replies.push_back(done.data.str()); });
    }
    for (std::size_t calls = 0; replies.size() < 100 && calls < 10'000; ++calls) {
        const std::size_t limit = 1 + calls % 3;
        const std::size_t before = plant[0].table.infos.size() + replies.size();
        coordinator.dispatch(10ms, limit);
        ASSERT_LE(plant[0].table.infos.size() + replies.size() - before, limit);
    }
    ASSERT_EQ(replies.size(), 100u);
    for (std::size_t i = 0; i < 100; ++i) EXPECT_EQ(replies[i], std::to_string(i + 1));
}

TEST(Replicated, KeepsAVolatileGroupsStateWhenTheOthersLeaveCleanly) {
    TableGroup plant(3);
    plant.start_replicas(frequent_snapshots);
    plant.submit_many(0, "a 1", 300);
    const std::uint64_t last = plant[0].table.infos.back().index;
    const IncarnationId first = plant.group(0).status().incarnation;
    plant.stop(1);
    plant.stop(2);
    ASSERT_TRUE(plant.await([&] { return !plant[0].replicated.is_current(); }));
    for (std::size_t i = 1; i < 3; ++i) {
        plant.start(i);
        plant.add_replica(i);
    }
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_NE(plant.group(0).status().incarnation, first);
    const RequestDone done = plant.submit(1, "a 1");
    EXPECT_EQ(done.data.view(), "301");
    EXPECT_GT(done.index, last);
    EXPECT_TRUE(plant[0].errors.empty());
}

TEST(Replicated, FailsWithNotCoordinatedInALeaderlessGroup) {
    TableGroup plant(1);
    plant.spec.kind = Kind::membership;
    plant.start(0);
    plant.add_replica(0);
    EXPECT_EQ(plant.submit(0, "a 1").error->code, ErrorCode::not_coordinated);
    EXPECT_TRUE(plant[0].has_error(ErrorCode::not_coordinated));
}

TEST(Replicated, DeliversAReplyEvenIfAnotherReplicasErrorHandlerCreatesAReplica) {
    TableGroup plant(1);
    plant.start_all();
    Group& group = plant.group(0);
    TableReplica faulty(group, {}, "faulty");
    plant.add_replica(0);
    std::optional<TableReplica> extra;
    faulty.table.before_apply = [](std::string_view) { throw std::runtime_error("fault"); };
    faulty.replicated.on_error([&](const Error&) {
        if (!extra) extra.emplace(group, ReplicatedOptions{}, "extra");
    });
    ASSERT_TRUE(plant.await_agreement());
    faulty.replicated.submit("a 1");
    const auto done = group.await(plant[0].replicated.submit("a 1"));
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(done->data.view(), "1");
    EXPECT_TRUE(extra);
}

}  // namespace
}  // namespace quorate::testing
