// Timed actions: invalid requests, and the group clock across a change of leader.
#include <map>

#include "room.h"

namespace quorate::testing {
namespace {

TEST(Actions, with_invalid_arguments_are_rejected_immediately) {
    Room room(3, [](CoordinatorOptions& options) { options.clock = ActionClock::monotonic; });
    Group& group = room[0].group;
    const Duration now = group.action_time();
    const auto refused = [&](Duration at, ActionOptions options) {
        const Request asked = group.request_action("x", at, options);
        return !asked && asked.error().code == ErrorCode::bad_argument;
    };
    EXPECT_TRUE(refused(now + 500ms, {.timeout = 1s})) << "before the vote ends";
    EXPECT_TRUE(refused(now + 10s, {.timeout = 0s}));
    EXPECT_TRUE(refused(now + 10s, {.tolerance = 0s}));
    EXPECT_TRUE(refused(now + 10s, {.margin = -1ns}));
    EXPECT_FALSE(group.cancel_action(PollId{}));
}

TEST(GroupTime, continues_after_the_leader_leaves) {
    Room room(3, [](CoordinatorOptions& options) { options.clock = ActionClock::group; });
    std::map<Member*, std::vector<Duration>> due;
    for (Member* member : room.pointers()) {
        member->group.on_vote_request(
            [member](const VoteRequest& e) { EXPECT_TRUE(member->group.send_vote(e.poll, true)); });
        member->group.on_action_due(
            [&, member](const ActionDue&) { due[member].push_back(room.cluster.now()); });
    }
    Member& leader = room.leader();
    Group& group = room.follower().group;
    ASSERT_TRUE(room.await([&] { return group.action_time_error().has_value(); }));
    const Duration expected = room.cluster.now() + 4s;
    const auto asked = group.await(group.request_action("close breaker 7", group.action_time() + 4s,
                                                        {.timeout = 2s, .tolerance = 1s}));
    ASSERT_TRUE(asked) << asked.error().message;
    for (Member* member : room.pointers()) {
        ASSERT_TRUE(room.await([&] { return !member->results.empty(); }));
        ASSERT_TRUE(member->results[0].yes());
    }
    const Duration before = group.action_time();
    ASSERT_TRUE(leader.coordinator.leave_group(leader.group));
    ASSERT_TRUE(room.await([&] { return leader.left; }));
    EXPECT_NE(&room.leader(), &leader);
    EXPECT_GE(group.action_time(), before);

    room.cluster.run_for(10s);
    EXPECT_FALSE(due.contains(&leader));
    EXPECT_EQ(due.size(), 2u);
    for (const auto& [member, times] : due) {
        ASSERT_EQ(times.size(), 1u);
        EXPECT_LT(std::chrono::abs(times[0] - expected), 2ms);
    }
}

}  // namespace
}  // namespace quorate::testing
