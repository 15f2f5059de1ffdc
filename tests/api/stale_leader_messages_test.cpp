// A former leader's unreplicated messages: which are dropped, and which must still be delivered.
#include "room.h"

namespace quorate::testing {
namespace {

/// Records the data of a member's unreplicated messages of every kind, and the reported losses.
struct Inbox {
    explicit Inbox(Group& group) {
        const auto record = [this](const auto& e) { data += e.data.view().substr(0, 1); };
        group.on_message(record);
        group.on_message_to_member(record);
        group.on_news(record);
        group.on_question(record);
        group.on_messages_lost([this](const MessagesLost& e) { lost += e.count; });
        group.subscribe("");
    }
    std::string data;
    std::uint64_t lost = 0;
};

class FormerLeader : public ::testing::Test {
protected:
    explicit FormerLeader(const Adjust& adjust = {}) : room(5, adjust) {
        cluster.elect(room[0].coordinator);
        receiver.send_to_member(former.id(), "to reply to");
        cluster.run_for(100ms);
    }
    void send_each_kind() {
        former.send("1");
        cluster.run_for(100us);
        former.send_to_member(receiver.id(), "2");
        former.reply("3");
        cluster.run_for(100us);
        former.publish("topic", "4");
        cluster.run_for(100us);
        former.ask(receiver.id(), "5");
    }
    /// Delays the frames from the first leader to the receiver until heal().
    void delay_link() { cluster.partition_one_way({room[0].coordinator}, {room[4].coordinator}); }
    void replace_isolated_leader() {
        cluster.isolate(room[0].coordinator);
        send_each_kind();
        cluster.elect(room[1].coordinator);
        room[1].group.send("S");
        cluster.run_for(10ms);
        cluster.heal();
        cluster.run_for(2s);
    }

    Room room;
    Cluster& cluster = room.cluster;
    Group& former = room[0].group;
    Group& receiver = room[4].group;
    Inbox inbox{receiver};
};

TEST_F(FormerLeader, LateMessagesAreDroppedAndReported) {
    replace_isolated_leader();
    EXPECT_EQ(inbox.data, "S");
    EXPECT_EQ(inbox.lost, 5U);
    EXPECT_EQ(receiver.metrics().dropped[std::size_t(DropCause::stale_leader)], 5U);
    send_each_kind();
    cluster.run_for(10ms);
    EXPECT_EQ(inbox.data, "S12345") << "as a follower's";
}

struct FormerLeaderWithoutDrops : FormerLeader {
    FormerLeaderWithoutDrops()
        : FormerLeader([](CoordinatorOptions& o) { o.drop_stale_leader_messages = false; }) {}
};

TEST_F(FormerLeaderWithoutDrops, LateMessagesAreDelivered) {
    replace_isolated_leader();
    EXPECT_EQ(inbox.data, "S12345");
    EXPECT_EQ(inbox.lost, 0U);
}

TEST_F(FormerLeader, ALateAnswerIsDelivered) {
    QuestionId question;
    bool answered = false;
    former.on_question([&](const Question& e) { question = e.question; });
    receiver.ask(former.id(), "state?", 5s, [&](const RequestDone& e) { answered = e.ok(); });
    cluster.run_for(10ms);
    cluster.isolate(room[0].coordinator);
    former.answer(question, "running");
    cluster.elect(room[1].coordinator);
    cluster.heal();
    EXPECT_TRUE(cluster.run_until([&] { return answered; }, 2s));
    EXPECT_EQ(inbox.lost, 0U);
}

TEST_F(FormerLeader, MessagesThatArrivedInTimeAreDispatchedLate) {
    cluster.hang(room[4].coordinator);
    send_each_kind();
    cluster.run_for(10ms);
    cluster.crash(room[0].coordinator);
    cluster.elect(room[1].coordinator);
    room[1].group.send("S");
    cluster.run_for(100ms);
    cluster.resume(room[4].coordinator);
    cluster.run_for(10ms);
    EXPECT_EQ(inbox.data, "12345S");
    EXPECT_EQ(inbox.lost, 0U);
}

TEST_F(FormerLeader, AMessageThatTheWorkerTakesAfterSteppingDownIsDropped) {
    Inbox own(former);
    cluster.run_for(10ms);
    ASSERT_TRUE(former.am_leader());
    former.send("1");
    cluster.pause(room[0].coordinator);
    cluster.elect(room[1].coordinator);
    room[1].group.send("S");
    cluster.run_for(10ms);
    cluster.resume(room[0].coordinator);
    cluster.run_for(1s);
    EXPECT_EQ(inbox.data, "S");
    EXPECT_EQ(inbox.lost, 1U);
    EXPECT_EQ(own.data, "S");
}

class PlannedHandOver : public FormerLeader, public ::testing::WithParamInterface<std::string> {
protected:
    void hand_over() {
        if (GetParam() == "transfer") former.transfer_leadership(room[1].group.id());
        if (GetParam() == "resign") former.resign(5s);
        if (GetParam() == "priority") room[1].group.set_priority(9);
        if (GetParam() == "leave") room[0].coordinator.leave_group(former);
    }
    bool has_successor() { return room.leader_now() != nullptr && room.leader_now() != &room[0]; }
};

TEST_P(PlannedHandOver, DeliversTheMessagesOnASlowerLink) {
    delay_link();
    send_each_kind();
    hand_over();
    cluster.after(100ms, [&] { cluster.heal(); });
    ASSERT_TRUE(room.await([&] { return has_successor(); }));
    cluster.run_for(1s);
    EXPECT_EQ(inbox.data, "12345");
    EXPECT_EQ(inbox.lost, 0U);
}

TEST_P(PlannedHandOver, DoesNotWaitLongForAReceiverThatIsCutOff) {
    delay_link();
    send_each_kind();
    hand_over();
    EXPECT_TRUE(cluster.run_until([&] { return has_successor(); }, 300ms));
}

TEST_P(PlannedHandOver, DeliversEveryMessageOfAControlLoop) {
    cluster.set_network({.min_delay = 100us, .max_delay = 10ms});
    std::size_t sent = 0;
    cluster.every(room[0].coordinator, 200us, [&] {
        if (former.am_leader()) former.send("1", [&](const RequestDone& e) { sent += e.ok(); });
    });
    cluster.run_for(50ms);
    hand_over();
    ASSERT_TRUE(room.await([&] { return has_successor(); }));
    cluster.run_for(1s);
    EXPECT_EQ(inbox.data.size(), sent);
    EXPECT_EQ(inbox.lost, 0U);
}

INSTANTIATE_TEST_SUITE_P(Kinds, PlannedHandOver,
                         ::testing::Values("transfer", "resign", "priority", "leave"),
                         [](const auto& each) { return each.param; });

}  // namespace
}  // namespace quorate::testing
