// A Group's handlers, settings and registry objects after a leave and a rejoin
// (docs/how-to/messages.md).
#include <algorithm>

#include "room.h"

namespace quorate::testing {
namespace {

struct Concatenation : StateMachine {
    std::string apply(std::string_view command, const CommandInfo&) override {
        return text += command;
    }
    std::string snapshot() const override { return text; }
    void restore(std::string_view snapshot) override { text = snapshot; }
    std::string text;
};

/// The parameter names the kind of group and how its member departs.
class Rejoining : public ::testing::TestWithParam<std::string> {
protected:
    Rejoining() {
        join(peer_host);
        join(cluster.add());
    }
    void join(Coordinator& who) {
        const bool durable = GetParam().starts_with("durable");
        const Kind kind = GetParam() == "leaderless" ? Kind::membership : Kind::coordinated;
        GroupSpec spec{.size = 3, .durable = durable};
        spec.kind = kind;
        ASSERT_TRUE(who.join_group("room", "A", spec, {.data_dir = durable ? "/data" : ""}));
        cluster.run_for(3s);
    }
    void leave() {
        ASSERT_TRUE(GetParam() == "durable_stop" ? host.stop_group(group)
                                                 : host.leave_group(group));
        cluster.run_for(3s);
    }

    Cluster cluster{{.seed = 1}};
    Coordinator& host = cluster.add();
    Coordinator& peer_host = cluster.add();
    Group& group = host.prepare_group("room", "A");
    Group& peer = peer_host.prepare_group("room", "A");
};
class RejoiningWithALog : public Rejoining {};

TEST_P(Rejoining, KeepsHandlersSubscriptionsAndProperties) {
    std::vector<std::string> topics;
    group.on_news([&](const News& news) { topics.push_back(news.topic); });
    EXPECT_EQ(group.send("too early").error().code, ErrorCode::left);
    EXPECT_EQ(host.get_group("room", "A"), nullptr);
    join(host);
    for (const char* name : {"kept", "removed"}) {
        group.subscribe(name);
        group.set_property(name, "1");
    }
    group.unsubscribe("removed");
    group.set_property("removed", "");
    leave();
    join(host);
    peer.publish("removed", "");
    peer.publish("kept", "");
    cluster.run_for(1s);
    EXPECT_EQ(topics, std::vector<std::string>{"kept"});
    const auto members = peer.members();
    const auto self = std::ranges::find(members, group.id(), &MemberInfo::id);
    ASSERT_NE(self, members.end());
    EXPECT_EQ(self->properties, (std::vector<Property>{{"kept", "1"}}));
}

TEST_P(RejoiningWithALog, RestoresWatchesEphemeralNodesAndLocks) {
    std::string seen;
    const View view =
        group.registry().watch("/limit", [&](const Change& e) { seen = e.node.data(); });
    const Presence presence = group.registry().announce("/here", "");
    Lock lock(group.registry(), "/lock");
    lock.acquire();
    join(host);
    const std::uint64_t token = lock.token();
    EXPECT_NE(token, 0U);
    leave();
    EXPECT_FALSE(lock.held());
    EXPECT_FALSE(peer.registry().find("/here"));
    ASSERT_TRUE(peer.await(peer.registry().create("/limit", "5")));
    join(host);
    EXPECT_EQ(seen, "5");
    EXPECT_TRUE(peer.registry().find("/here"));
    EXPECT_GT(lock.token(), token);
}

TEST_P(RejoiningWithALog, CatchesUpReplicasAndMirrors) {
    Concatenation machine, peer_machine;
    Replicated replica(group, "text", machine), peer_replica(peer, "text", peer_machine);
    Mirror mirror(group, "block", 1), peer_mirror(peer, "block", 1);
    join(host);
    ASSERT_TRUE(group.await(replica.submit("a")));
    leave();
    EXPECT_FALSE(replica.is_current());
    cluster.elect(peer_host);
    ASSERT_TRUE(peer.await(peer_replica.submit("b")));
    std::byte block{7};
    ASSERT_TRUE(peer_mirror.publish({&block, 1}));
    join(host);
    EXPECT_TRUE(replica.is_current());
    EXPECT_EQ(machine.text, "ab");
    block = {};
    EXPECT_TRUE(mirror.read({&block, 1}));
    EXPECT_EQ(block, std::byte{7});
}

TEST_P(RejoiningWithALog, KeepsTheActuatorCallback) {
    int actions = 0;
    group.set_actuator([&](const ActionDue&) { ++actions; });
    for (Group* each : {&group, &peer}) {
        each->on_vote_request([each](const VoteRequest& e) { each->send_vote(e.poll, true); });
    }
    join(host);
    leave();
    join(host);
    peer.request_action("close", peer.action_time() + 2s);
    cluster.run_for(3s);
    EXPECT_EQ(actions, 1);
}

TEST_P(RejoiningWithALog, ClearsTheElectionPriorityAndAnEarlierResignation) {
    join(host);
    group.set_priority(9);
    group.resign(1h);
    leave();
    join(host);
    EXPECT_FALSE(group.am_leader());
    EXPECT_NO_THROW(cluster.elect(host));
}

TEST_P(RejoiningWithALog, KeepsAclIdentitiesButNotEphemeralNodesOrReleasedLocks) {
    Registry& registry = group.registry();
    registry.identify({"user:relay"});
    join(host);
    const Access access{.who = "user:relay", .create = true};
    ASSERT_TRUE(group.await(registry.create("/own", "", {.access = {access}})));
    ASSERT_TRUE(group.await(registry.create("/own/node", "", {.ephemeral = true})));
    Lock lock(registry, "/lock");
    lock.acquire();
    ASSERT_TRUE(cluster.run_until([&] { return lock.held(); }));
    leave();
    lock.release();
    join(host);
    EXPECT_FALSE(lock.held());
    EXPECT_FALSE(registry.find("/own/node"));
    EXPECT_FALSE(peer.await(peer.registry().create("/own/node", "")));
    EXPECT_TRUE(group.await(registry.create("/own/node", "")));
}

TEST_P(Rejoining, StaysInPullEventsModeAndResetsTheMetrics) {
    const auto count_joins = [&] {
        int joins = 0;
        while (const auto event = group.next_event())
            joins += std::holds_alternative<Started>(*event) ? 1 : 0;
        return joins;
    };
    group.pull_events();
    join(host);
    cluster.run_for(30s);
    const MemberId id = group.id();
    const std::uint64_t turns = group.metrics().loop_lateness.count();
    leave();
    EXPECT_EQ(count_joins(), 1);
    join(host);
    EXPECT_EQ(count_joins(), 1);
    EXPECT_EQ(group.id() == id, GetParam().starts_with("durable"));
    EXPECT_LT(group.metrics().loop_lateness.count(), turns);
}

TEST_P(RejoiningWithALog, CompletesPendingRequestsAndVotesBeforeTheLeftEvent) {
    join(host);
    int completed = 0;
    int at_left = 0;
    group.on_left([&](const Left&) { at_left = completed; });
    peer.on_question([](const Question&) {});
    group.ask(peer.id(), "unanswered", 60s, [&](const RequestDone&) { ++completed; });
    group.request_vote("unanswered", {.timeout = 60s}, {}, [&](const VoteResult&) { ++completed; });
    cluster.run_for(100ms);
    EXPECT_EQ(completed, 0);
    leave();
    join(host);
    cluster.run_for(60s);
    EXPECT_EQ(at_left, 2);
    EXPECT_EQ(completed, 2);
}

TEST_P(RejoiningWithALog, ReportsUndeliveredMessagesOnceBeforeMemberLeft) {
    join(host);
    cluster.elect(cluster.hosts()[2]);
    std::vector<std::string> seen;
    peer.on_message([&](const Message& e) { seen.push_back(e.data.str()); });
    peer.on_messages_lost(
        [&](const MessagesLost& e) { seen.push_back("lost " + std::to_string(e.count)); });
    peer.on_member_left([&](const MemberLeft&) { seen.emplace_back("left"); });
    cluster.partition_one_way({host}, {peer_host});
    group.send("last");
    leave();
    cluster.heal();
    join(host);
    group.send("back");
    cluster.run_for(5s);
    EXPECT_EQ(seen, (std::vector<std::string>{"lost 1", "left", "back"}));
}

TEST_P(RejoiningWithALog, ReportsUndeliveredMessagesToAnEvictedReceiver) {
    join(host);
    cluster.elect(cluster.hosts()[2]);
    std::uint64_t accounted_for = 0;
    peer.on_message([&](const Message&) { ++accounted_for; });
    peer.on_messages_lost([&](const MessagesLost& e) { accounted_for += e.count; });
    cluster.partition_one_way({host}, {peer_host});
    cluster.pause(peer_host);
    group.send("last");
    ASSERT_TRUE(cluster.run_until([&] { return group.size() == 2; }));
    bool has_left = false;
    group.on_left([&](const Left&) { has_left = true; });
    GetParam() == "durable_stop" ? host.stop_group(group) : host.leave_group(group);
    ASSERT_TRUE(cluster.run_until([&] { return has_left; }));
    cluster.resume(peer_host);
    cluster.run_for(3s);
    EXPECT_EQ(accounted_for, 1U);
    cluster.heal();
    cluster.run_for(5s);
    EXPECT_EQ(accounted_for, 1U);
}

INSTANTIATE_TEST_SUITE_P(, Rejoining,
                         ::testing::Values("volatile", "durable_leave", "durable_stop",
                                           "leaderless"),
                         [](const auto& each) { return each.param; });
INSTANTIATE_TEST_SUITE_P(, RejoiningWithALog,
                         ::testing::Values("volatile", "durable_leave", "durable_stop"),
                         [](const auto& each) { return each.param; });

TEST(Leave, DeliversOrderedMessagesQueuedBeforeTheFirstElection) {
    for (std::size_t sender = 0; sender < 3; ++sender) {
        Cluster cluster{{.seed = 1}};
        int received = 0;
        int departures = 0;
        for (std::size_t i = 0; i < 3; ++i) {
            Coordinator& host = cluster.add();
            Group& group = host.join_group("plant", "A", {.size = 3});
            if (i != sender) {
                group.on_message([&](const auto&) { ++received; });
                group.on_member_left([&](const auto&) { ++departures; });
                continue;
            }
            group.on_joined([&host, &group](const auto&) {
                EXPECT_FALSE(group.leader());
                EXPECT_TRUE(group.send_ordered("last"));
                EXPECT_TRUE(host.leave_group(group));
            });
        }
        ASSERT_TRUE(cluster.run_until([&] { return departures == 2; }));
        EXPECT_EQ(received, 2) << sender;
    }
}

}  // namespace
}  // namespace quorate::testing
