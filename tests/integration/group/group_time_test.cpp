// Timed actions on the group clock, through the public API.
#include <algorithm>

#include "members.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

void by_the_groups_clock(CoordinatorOptions& options) {
    options.clock = ActionClock::group;
}

struct Timed {
    explicit Timed(Member& member) {
        member.group.on_vote_request(
            [&member](const VoteRequest& e) { EXPECT_TRUE(member.group.send_vote(e.poll, true)); });
        member.group.on_action_due([this](const ActionDue& e) { due.push_back(e); });
        member.group.on_action_missed([this](const ActionMissed& e) { missed.push_back(e); });
    }
    std::vector<ActionDue> due;
    std::vector<ActionMissed> missed;
};

bool knows_time(const Member& member) {
    return member.group.action_time_error().has_value();
}

TEST(GroupTime, agrees_on_all_members_within_the_error_bound_and_triggers_timed_actions) {
    Room room(3, by_the_groups_clock);
    std::vector<std::unique_ptr<Timed>> acting;
    for (Member* member : room.pointers()) acting.push_back(std::make_unique<Timed>(*member));
    ASSERT_TRUE(room.await([&] {
        const auto all = room.pointers();
        return std::all_of(all.begin(), all.end(), [](Member* each) { return knows_time(*each); });
    }));
    // Group time starts at zero when the group is founded.
    EXPECT_GT(room[0].group.action_time(), 0ns);
    EXPECT_LT(room[0].group.action_time(), 60s);
    EXPECT_EQ(room.leader().group.action_time_error(), 0ns);
    for (Member* member : room.pointers()) {
        const Duration before = room.leader().group.action_time();
        const Duration read = member->group.action_time();
        const Duration after = room.leader().group.action_time();
        const Duration error = *member->group.action_time_error();
        EXPECT_GE(read + error, before);
        EXPECT_LE(read - error, after);
    }

    Group& group = room.follower().group;
    const Duration at = group.action_time() + 1500ms;
    const auto asked =
        group.await(group.request_action("close breaker 7", at, {.timeout = 1s, .tolerance = 1s}));
    ASSERT_TRUE(asked) << asked.error().message;
    ASSERT_TRUE(room.await([&] {
        return std::all_of(acting.begin(), acting.end(),
                           [](const auto& one) { return one->due.size() == 1; });
    }));
    for (const auto& one : acting) {
        EXPECT_EQ(one->due[0].scheduled, at);
        EXPECT_GE(one->due[0].lateness(), 0ns);
    }
}

TEST(GroupTime, rejects_the_clock_error_option) {
    const auto problem = find_problem(
        MemberOptions{.clock = ActionClock::group, .clock_error = std::chrono::milliseconds(1)});
    ASSERT_TRUE(problem);
    EXPECT_EQ(problem->code, ErrorCode::bad_argument);
}

}  // namespace
}  // namespace quorate::testing
