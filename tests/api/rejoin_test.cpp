// A Group's handlers, settings and registry objects after a leave and a rejoin
// (docs/how-to/messages.md).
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

TEST_P(RejoiningWithALog, RestoresWatchesPresencesAndLocks) {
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

TEST_P(RejoiningWithALog, KeepsTheActuator) {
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

TEST_P(RejoiningWithALog, ResetsThePriorityAndTheResignPause) {
    join(host);
    group.set_priority(9);
    group.resign(1h);
    leave();
    join(host);
    EXPECT_FALSE(group.am_leader());
    EXPECT_NO_THROW(cluster.elect(host));
}

INSTANTIATE_TEST_SUITE_P(, Rejoining,
                         ::testing::Values("volatile", "durable_leave", "durable_stop",
                                           "leaderless"),
                         [](const auto& each) { return each.param; });
INSTANTIATE_TEST_SUITE_P(, RejoiningWithALog,
                         ::testing::Values("volatile", "durable_leave", "durable_stop"),
                         [](const auto& each) { return each.param; });

}  // namespace
}  // namespace quorate::testing
