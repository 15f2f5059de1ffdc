// Messages that are in flight when their sender leaves the group or loses the leadership.
#include "room.h"

namespace quorate::testing {
namespace {

/// Records what a member has received by the time of its first MemberLeft event.
struct DepartureRecord {
    explicit DepartureRecord(Member& member) {
        member.group.on_messages_lost([this](const MessagesLost& e) { lost += e.count; });
        member.group.on_member_left([this, &member](const MemberLeft& e) {
            if (reason) return;
            reason = e.reason;
            received_before = member.messages.size();
            lost_before = lost;
        });
    }
    std::optional<Departure> reason;
    std::size_t received_before = 0;
    std::uint64_t lost_before = 0;
    std::uint64_t lost = 0;
};

TEST(LastMessages, ArriveBeforeMemberLeftOverADelayedLink) {
    Room room(3);
    room.cluster.elect(room[0].coordinator);
    DepartureRecord record(room[2]);
    room.cluster.partition_one_way({room[1].coordinator}, {room[2].coordinator});
    room[1].group.send("one");
    room[1].group.send("two");
    room[1].coordinator.leave_group(room[1].group);
    room.cluster.after(200ms, [&] { room.cluster.heal(); });
    ASSERT_TRUE(room.await([&] { return record.reason == Departure::left; }));
    EXPECT_EQ(record.received_before, 2U);
    EXPECT_EQ(record.lost, 0U);
}

TEST(LastMessages, AreReportedLostOnceIfTheLinkStaysDown) {
    Room room(3);
    room.cluster.elect(room[0].coordinator);
    DepartureRecord record(room[2]);
    room[1].group.send("arrives");
    room.cluster.run_for(10ms);
    room.cluster.partition_one_way({room[1].coordinator}, {room[2].coordinator});
    room[1].group.send("one");
    room[1].group.send_to_member(room[2].group.id(), "two");
    room[1].coordinator.leave_group(room[1].group);
    ASSERT_TRUE(room.cluster.run_until([&] { return record.reason == Departure::left; }, 2s));
    EXPECT_EQ(record.lost_before, 2U);
    room.cluster.heal();
    room.cluster.run_for(5s);
    EXPECT_EQ(record.lost, 2U);
    EXPECT_EQ(room[2].messages.size(), 1U);
}

TEST(LastMessages, AreReportedLostInALeaderlessGroup) {
    Room room;
    for (int i = 0; i < 2; ++i) room.add({.kind = Kind::membership});
    ASSERT_TRUE(room.await([&] { return room[0].group.size() + room[1].group.size() == 4; }));
    DepartureRecord record(room[1]);
    room.cluster.set_network({.lose_one_in = 1});
    room[0].group.send("lost");
    room.cluster.run_for(1ms);
    room.cluster.set_network({});
    room[0].group.send("held behind the gap");
    room[0].coordinator.leave_group(room[0].group);
    ASSERT_TRUE(room.await([&] { return record.reason == Departure::left; }));
    EXPECT_EQ(record.lost_before, 1U);
    EXPECT_EQ(record.received_before, 1U);
}

TEST(LastMessages, APausedReceiverDoesNotPreventTheSenderFromLeavingALeaderlessGroup) {
    Room room;
    for (int i = 0; i < 2; ++i) room.add({.kind = Kind::membership});
    ASSERT_TRUE(room.await([&] { return room[0].group.size() == 2; }));
    room.cluster.pause(room[1].coordinator);
    room[0].group.send("last");
    room[0].coordinator.leave_group(room[0].group);
    EXPECT_TRUE(room.cluster.run_until([&] { return room[0].left; }, 2s));
}

TEST(LastMessages, DelayTheSendersDepartureByOnlyOneRoundTrip) {
    Room room(3);
    Member& sender = room.follower();
    sender.group.send("last");
    sender.coordinator.leave_group(sender.group);
    EXPECT_TRUE(room.cluster.run_until([&] { return sender.left; }, 20ms));
}

TEST(LastMessages, ALeavingLeaderHandsOverWithoutWaitingForAPausedReceiver) {
    Room room(5);
    room.cluster.elect(room[0].coordinator);
    room.cluster.pause(room[4].coordinator);
    room.cluster.run_for(200ms);
    room[0].group.send("last");
    room[0].coordinator.leave_group(room[0].group);
    room.cluster.run_for(200ms);
    EXPECT_FALSE(room[0].group.am_leader());
    EXPECT_NE(room.leader_now(), nullptr);
    EXPECT_TRUE(room.cluster.run_until([&] { return room[0].left; }, 2s));
}

TEST(StaleLeaderMessages, AreDroppedAndCountedOnlyIfDropStaleLeaderMessagesIsSet) {
    for (const bool drops : {false, true}) {
        Room room(3,
                  [&](CoordinatorOptions& options) { options.drop_stale_leader_messages = drops; });
        room.cluster.elect(room[0].coordinator);
        Group& former = room[0].group;
        Group& receiver = room[2].group;
        unsigned received = 0;
        const auto count = [&](const auto&) { ++received; };
        receiver.on_message(count);
        receiver.on_message_to_member(count);
        receiver.on_news(count);
        receiver.on_question(count);
        receiver.on_messages_lost([](const MessagesLost&) { ADD_FAILURE(); });
        receiver.subscribe("");
        QuestionId question;
        bool answered = false;
        former.on_question([&](const Question& e) { question = e.question; });
        receiver.ask(former.id(), "state?", 5s, [&](const RequestDone& e) { answered = e.ok(); });
        const auto send_each_kind = [&] {
            former.send("1");
            former.send_to_member(receiver.id(), "2");
            former.publish("topic", "3");
            former.ask(receiver.id(), "4");
            room.cluster.run_for(10ms);
        };
        send_each_kind();
        EXPECT_EQ(std::exchange(received, 0), 4U) << "from the current leader";

        room.cluster.isolate(room[0].coordinator);
        former.answer(question, "running");
        send_each_kind();
        ASSERT_TRUE(room.await([&] { return room[1].group.am_leader() || receiver.am_leader(); }));
        room.cluster.heal();
        room.cluster.run_for(2s);
        EXPECT_EQ(std::exchange(received, 0), drops ? 0U : 4U);
        EXPECT_EQ(receiver.metrics().dropped[std::size_t(DropCause::stale_leader)],
                  drops ? 4U : 0U);
        EXPECT_TRUE(answered);

        send_each_kind();
        EXPECT_EQ(received, 4U) << "from a follower";
    }
}

}  // namespace
}  // namespace quorate::testing
