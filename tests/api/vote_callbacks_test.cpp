// The result callback of request_vote() and request_action() is called exactly once.
#include <stdexcept>
#include <variant>

#include "room.h"

namespace quorate::testing {
namespace {

VoteCallback append_to(std::vector<VoteResult>& results) {
    return [&results](const VoteResult& result) { results.push_back(result); };
}

TEST(VoteCallback, ReceivesTheResultOfAnAction) {
    Room room(3, [](CoordinatorOptions& options) { options.clock = ActionClock::monotonic; });
    for (Member* member : room.pointers()) {
        member->group.on_vote_request(
            [member](const VoteRequest& asked) { member->group.send_vote(asked.poll, true); });
    }
    Group& group = room.follower().group;
    std::vector<VoteResult> results;
    group.request_action("yes", group.action_time() + 1h, {.timeout = 10s}, {}, append_to(results));
    ASSERT_TRUE(room.await([&] { return !results.empty(); }));
    EXPECT_TRUE(results[0].yes());
    EXPECT_TRUE(group.await(group.cancel_action(results[0].poll)));
}

TEST(VoteCallback, ReceivesTheErrorOfAFailedRequestEvenIfAwaited) {
    Room room;
    Member& alone = room.add({.size = 3});
    std::vector<VoteResult> results;
    const auto done = alone.group.await(alone.group.request_vote("x", {}, {}, append_to(results)));
    ASSERT_FALSE(done);
    ASSERT_TRUE(room.await([&] { return !results.empty(); }));
    EXPECT_EQ(results[0].outcome, Outcome::lost);
    ASSERT_TRUE(results[0].error);
    EXPECT_EQ(results[0].error.value_or(Error{}).code, done.error().code);
}

TEST(VoteCallback, IsNotCalledForARequestThatIsRefusedAtOnce) {
    Room room(1);
    std::vector<VoteResult> results;
    EXPECT_FALSE(room[0].group.request_vote("x", {.timeout = 0s}, {}, append_to(results)));
    room[0].coordinator.leave_group(room[0].group);
    ASSERT_TRUE(room.await([&] { return room[0].left; }));
    EXPECT_TRUE(results.empty());
}

TEST(VoteCallback, AtThePendingCallbackLimitRejectsNewCallbacksButAcceptsVotes) {
    Room room(1, [](CoordinatorOptions& options) { options.mailbox_commands = 1; });
    Group& group = room[0].group;
    std::vector<VoteResult> results;
    const auto opened =
        group.await(group.request_vote("x", {.timeout = 1h}, {}, append_to(results)));
    ASSERT_TRUE(opened);
    const Request refused = group.request_vote("y", {}, {}, append_to(results));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::would_block);
    ASSERT_TRUE(group.await(group.send_vote(opened->poll, true)));
    ASSERT_TRUE(room.await([&] { return !results.empty(); }));
    EXPECT_TRUE(results[0].yes());
    EXPECT_TRUE(group.request_vote("y", {}, {}, append_to(results)));
}

TEST(VoteCallback, IsNotCalledAgainAfterItThrows) {
    Room room(1);
    int calls = 0;
    room[0].group.request_vote("x", {.timeout = 1ms}, {}, [&](const VoteResult&) {
        ++calls;
        throw std::runtime_error("from the callback");
    });
    EXPECT_THROW(room.cluster.run_for(1s), std::runtime_error);
    room[0].coordinator.leave_group(room[0].group);
    ASSERT_TRUE(room.await([&] { return room[0].left; }));
    EXPECT_EQ(calls, 1);
}

TEST(VoteCallback, IsCalledAfterTheMemberRejoinsFromItsOnLeftHandler) {
    Room room(1);
    Member& member = room[0];
    member.group.on_left([&](const Left&) {
        EXPECT_TRUE(member.coordinator.join_group("room", "A", {.size = 1}));
        member.left = true;
    });
    member.coordinator.leave_group(member.group);
    ASSERT_TRUE(room.await([&] { return member.left && member.group.am_leader(); }));
    std::vector<VoteResult> results;
    member.group.request_vote("x", {.timeout = 1ms}, {}, append_to(results));
    ASSERT_TRUE(room.await([&] { return !results.empty(); }));
    EXPECT_EQ(results[0].outcome, Outcome::timeout);
}

TEST(VoteCallback, IsCalledFromNextEventInPullEventsMode) {
    Room room(1);
    Group& group = room[0].group;
    group.pull_events();
    std::vector<VoteResult> results;
    group.request_vote("x", {.timeout = 1ms}, {}, append_to(results));
    ASSERT_TRUE(room.await([&] {
        const auto event = group.next_event();
        return event && std::holds_alternative<VoteResult>(*event);
    }));
    EXPECT_EQ(results.size(), 1U);
}

}  // namespace
}  // namespace quorate::testing
