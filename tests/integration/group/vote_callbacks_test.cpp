// The result callback of request_vote() and request_action() is called exactly once.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "members.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

VoteCallback append_to(std::vector<VoteResult>& results) {
    return [&results](const VoteResult& result) { results.push_back(result); };
}

/// Every member votes yes on the topic "yes" and no on any other.
void vote_by_topic(Room& room) {
    for (Member* member : room.pointers()) {
        member->group.on_vote_request([member](const VoteRequest& asked) {
            member->group.send_vote(asked.poll, asked.topic == "yes");
        });
    }
}

TEST(VoteCallback, EachRequestReceivesItsOwnResult) {
    Room room(3);
    vote_by_topic(room);
    Member& requester = room.follower();
    std::vector<VoteResult> accepted;
    std::vector<VoteResult> rejected;
    PollId poll;
    const Request first = requester.group.request_vote(
        "yes", {.timeout = 10s}, [&](const RequestDone& done) { poll = done.poll; },
        append_to(accepted));
    requester.group.request_vote("no", {.timeout = 10s}, {}, append_to(rejected));
    ASSERT_TRUE(room.await([&] { return requester.results.size() == 2; }))
        << "the handler runs too";
    ASSERT_EQ(accepted.size(), 1U);
    EXPECT_TRUE(accepted[0].yes());
    EXPECT_EQ(accepted[0].poll, poll);
    EXPECT_EQ(accepted[0].request, *first);
    ASSERT_EQ(rejected.size(), 1U);
    EXPECT_EQ(rejected[0].outcome, Outcome::no);
    EXPECT_FALSE(rejected[0].error);
    ASSERT_TRUE(room.await([&] { return room.leader().results.size() == 2; }));
    EXPECT_EQ(room.leader().results[0].request, 0U) << "request ids are local to the requester";
}

TEST(VoteCallback, ReportsAnOpenVoteAsLostWhenTheRequesterLeaves) {
    Room room(3);
    Member& requester = room.follower();
    std::vector<VoteResult> results;
    const auto opened = requester.group.await(
        requester.group.request_vote("x", {.timeout = 1h}, {}, append_to(results)));
    ASSERT_TRUE(opened);
    requester.coordinator.leave_group(requester.group);
    ASSERT_TRUE(room.await([&] { return requester.left; }));
    ASSERT_EQ(results.size(), 1U);
    EXPECT_EQ(results[0].poll, opened->poll);
    EXPECT_EQ(results[0].outcome, Outcome::lost);
}

TEST(VoteCallback, IsCalledEvenIfTheEventQueueIsFull) {
    Room room(1, [](CoordinatorOptions& options) { options.mailbox_events = 16; });
    Group& group = room[0].group;
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(group.await(group.send_ordered("fills the queue")));
    std::vector<VoteResult> results;
    const auto opened =
        group.await(group.request_vote("x", {.timeout = 1h}, {}, append_to(results)));
    ASSERT_TRUE(opened);
    ASSERT_TRUE(group.await(group.send_vote(opened->poll, true)));
    ASSERT_TRUE(group.await(group.send_ordered("commits after the result")));
    ASSERT_TRUE(room.await([&] { return !results.empty(); }));
    EXPECT_TRUE(results[0].yes());
    EXPECT_TRUE(room[0].asked.empty()) << "the queue was full, so the VoteRequest was dropped";
}

}  // namespace
}  // namespace quorate::testing
