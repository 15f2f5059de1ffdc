// Group::reply(), and messages to a null member id.
#include "room.h"

namespace quorate::testing {
namespace {

class Reply : public ::testing::Test {
protected:
    Reply() {
        room.cluster.elect(room[0].coordinator);
        for (std::size_t i = 1; i < 3; ++i) {
            room[i].group.on_message_to_member(
                [this, i](const MessageToMember& e) { received[i] += e.data.view(); });
        }
    }
    std::optional<ErrorCode> error_of(const Request& request) {
        const auto done = leader.await(request);
        return done ? std::nullopt : std::optional(done.error().code);
    }

    Room room{3};
    Group& leader = room[0].group;
    std::string received[3];
};

TEST_F(Reply, ANullIdIsUnknownEvenAfterADirectMessage) {
    room[1].group.send_to_member(leader.id(), "reading");
    room.cluster.run_for(10ms);
    EXPECT_EQ(error_of(leader.send_to_member({}, "open")), ErrorCode::unknown_member);
    EXPECT_EQ(error_of(leader.ask({}, "open?")), ErrorCode::unknown_member);
    room.cluster.run_for(10ms);
    EXPECT_EQ(received[1], "");
}

TEST_F(Reply, GoesToTheSenderOfTheMessageThatIsBeingDispatched) {
    leader.on_message_to_member([&](const MessageToMember& e) { leader.reply(e.data); });
    leader.on_message_to_leader([&](const MessageToLeader& e) { leader.reply(e.data); });
    room.cluster.hang(room[0].coordinator);
    room[1].group.send_to_member(leader.id(), "one");
    room[2].group.send_to_leader("two");
    room.cluster.run_for(10ms);
    room.cluster.resume(room[0].coordinator);
    room.cluster.run_for(10ms);
    EXPECT_EQ(received[1], "one");
    EXPECT_EQ(received[2], "two");
}

TEST_F(Reply, FailsWithoutADirectMessageOrAfterItsSenderHasLeft) {
    room[1].group.send("to all");
    room.cluster.run_for(10ms);
    EXPECT_EQ(error_of(leader.reply("to nobody")), ErrorCode::unknown_member);
    room[1].group.send_to_leader("last");
    room[1].coordinator.leave_group(room[1].group);
    ASSERT_TRUE(room.await([&] { return leader.size() == 2; }));
    EXPECT_EQ(error_of(leader.reply("too late")), ErrorCode::unknown_member);
}

}  // namespace
}  // namespace quorate::testing
