// The records of votes and timed actions that an Inspector receives.
#include <gtest/gtest.h>

#include <map>

#include "members.h"
#include "quorate/inspector.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

std::vector<PollRecord> polls_at(const Member& member) {
    const auto inspector =
        Inspector::open({.endpoint = member.endpoint, .timeout = 20s, .group = "room.A"});
    const auto answer = inspector ? (*inspector)->polls() : inspector.error();
    EXPECT_TRUE(answer) << answer.error().message;
    return answer ? answer->polls : std::vector<PollRecord>();
}

TEST(PollRecords, list_every_ballot_at_every_member) {
    Room room(3);
    Group& asking = room[1].group;
    const auto opened = asking.await(
        asking.request_vote("open breaker 7", {.kind = Voting::consensus, .timeout = 60s}));
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_TRUE(asking.await(asking.send_vote(opened->poll, true)));
    ASSERT_TRUE(room.await([&] {
        const auto polls = polls_at(room[2]);
        return polls.size() == 1 && polls[0].yes_votes == 1 && !polls[0].outcome;
    }));
    ASSERT_TRUE(room[2].group.send_vote(opened->poll, false));
    for (Member* member : room.pointers()) {
        ASSERT_TRUE(room.await([&] { return !member->results.empty(); }));
        const PollRecord record = polls_at(*member).at(0);
        EXPECT_EQ(record.poll, opened->poll);
        EXPECT_EQ(record.topic, "open breaker 7");
        EXPECT_EQ(record.requester_name, "member-1");
        EXPECT_EQ(record.outcome, Outcome::no);
        std::map<std::string, PollAnswer> answers;
        for (const PollBallot& ballot : record.ballots) answers[ballot.voter_name] = ballot.answer;
        EXPECT_EQ(answers, (decltype(answers){{"member-0", PollAnswer::none},
                                              {"member-1", PollAnswer::yes},
                                              {"member-2", PollAnswer::no}}));
    }
}

TEST(PollRecords, report_each_members_lateness_and_cancelled_actions) {
    Room room(3, [](CoordinatorOptions& options) { options.clock = ActionClock::monotonic; });
    std::map<Member*, ActionDue> due;
    for (Member* member : room.pointers()) {
        member->group.on_vote_request(
            [member](const VoteRequest& e) { (void)member->group.send_vote(e.poll, true); });
        member->group.on_action_due([&due, member](const ActionDue& e) { due[member] = e; });
    }
    Group& group = room[0].group;
    const ActionOptions terms{.timeout = 1s, .tolerance = 1s};
    const Duration at = group.action_time() + 1500ms;
    const auto far = group.await(group.request_action("later", at + 10min, terms));
    ASSERT_TRUE(far);
    ASSERT_TRUE(group.await(group.request_action("soon", at, terms)));
    ASSERT_TRUE(room.await([&] { return due.size() == 3; }));
    for (Member* member : room.pointers()) {
        const auto polls = polls_at(*member);
        ASSERT_EQ(polls.size(), 2u);
        EXPECT_EQ(polls[0].fate, ActionFate::armed);
        EXPECT_EQ(polls[1].fate, ActionFate::done);
        EXPECT_EQ(polls[1].at, at);
        EXPECT_EQ(polls[1].lateness, due[member].lateness());
    }
    ASSERT_TRUE(group.await(group.cancel_action(far->poll)));
    EXPECT_EQ(polls_at(room[0]).at(0).fate, ActionFate::cancelled);
}

}  // namespace
}  // namespace quorate::testing
