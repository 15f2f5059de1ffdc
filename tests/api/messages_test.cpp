// Timestamps and fencing tokens of messages, and handlers that replace themselves or throw.
#include <stdexcept>

#include "room.h"

namespace quorate::testing {
namespace {

TEST(Group, messages_carry_timestamps_unless_disabled) {
    Room room(3, [](CoordinatorOptions& options) {
        options.timed_messages = options.component != "member-0";
    });
    Member& untimed = room[0];
    Member& timed = room[1];
    ASSERT_TRUE(untimed.group.send("at some time"));
    ASSERT_TRUE(room.await([&] { return timed.messages.size() == 1; }));
    EXPECT_EQ(timed.messages[0].sent_ns, 0);
    EXPECT_GT(timed.messages[0].received_ns, 0);
    ASSERT_TRUE(room.await([&] { return untimed.messages.size() == 1; }));  // its own message
    ASSERT_TRUE(timed.group.send_ordered("now"));
    ASSERT_TRUE(room.await([&] { return untimed.messages.size() == 2; }));
    EXPECT_GT(untimed.messages[1].sent_ns, 0);
    EXPECT_EQ(untimed.messages[1].received_ns, 0);
}

TEST(Group, messages_sent_as_leader_carry_the_fencing_token) {
    Room room(3);
    Member& leader = room.leader();
    Member& follower = room.follower();
    const auto shown = [](const Message& e) {
        return e.data.str() + (e.from_leader ? " leads " : " ") + std::to_string(e.epoch) + "," +
               std::to_string(e.term);
    };
    const GroupStatus status = leader.group.status();
    const std::string token = std::to_string(status.epoch) + "," + std::to_string(status.term);
    const auto last = [&](std::size_t count) {
        EXPECT_TRUE(room.await([&] { return follower.messages.size() == count; }));
        return follower.messages.empty() ? "nothing" : shown(follower.messages.back());
    };
    ASSERT_TRUE(leader.group.send("a"));
    EXPECT_EQ(last(1), "a leads " + token);
    ASSERT_TRUE(leader.group.await(leader.group.send_ordered_as_leader("b")));
    EXPECT_EQ(last(2), "b leads " + token);
    ASSERT_TRUE(leader.group.await(leader.group.send_ordered("c")));
    EXPECT_EQ(last(3), "c 0,0") << "any member may send an ordinary ordered message";
    ASSERT_TRUE(follower.group.send("d"));
    EXPECT_EQ(last(4), "d 0,0");
}

TEST(Group, send_ordered_as_leader_fails_at_a_follower) {
    Room room(3);
    Member& leader = room.leader();
    Member& follower = room.follower();
    const auto refused = follower.group.await(follower.group.send_ordered_as_leader("mine"));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::not_leader) << refused.error().message;

    const auto said = leader.group.await(leader.group.send_ordered_as_leader("hers"));
    ASSERT_TRUE(said) << said.error().message;
    ASSERT_TRUE(room.await([&] { return follower.messages.size() == 1; }));
    EXPECT_EQ(follower.messages[0].data.str(), "hers");
    EXPECT_EQ(follower.messages[0].index, said->index);
}

TEST(Group, a_handler_may_replace_itself) {
    Room room(3);
    Member& member = room.follower();
    std::vector<std::string> heard;
    member.group.on_message([&](const Message& first) {
        member.group.on_message(
            [&](const Message& later) { heard.push_back("b:" + later.data.str()); });
        heard.push_back("a:" + first.data.str());
    });
    member.group.send("1");
    member.group.send("2");
    ASSERT_TRUE(room.await([&] { return heard.size() == 2; }));
    EXPECT_EQ(heard, (std::vector<std::string>{"a:1", "b:2"}));
}

TEST(Group, an_exception_from_a_handler_does_not_lose_later_events) {
    Room room(3);
    Member& member = room.follower();
    int handled = 0;
    member.group.on_message([&](const Message&) {
        if (++handled == 1) throw std::runtime_error("a handler's own");
    });
    member.group.send("1");
    member.group.send("2");
    EXPECT_THROW((void)room.await([&] { return handled == 2; }), std::runtime_error);
    EXPECT_TRUE(room.await([&] { return handled == 2; }));
}

}  // namespace
}  // namespace quorate::testing
