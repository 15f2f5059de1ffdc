// Messages that are in flight when their sender leaves the group.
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

}  // namespace
}  // namespace quorate::testing
