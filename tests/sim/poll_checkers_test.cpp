// The checkers of polls, timed actions and leaders' requests detect what they are meant to.
#include <gtest/gtest.h>

#include "tests/sim/rules/actions_as_dispatched.h"
#include "tests/sim/rules/leader_requests.h"
#include "tests/sim/rules/results_stay_delivered.h"
#include "tests/sim/rules/whole_group_counts.h"
#include "tests/unit/consensus/group_story.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

TEST(WholeGroupCounts, DetectsAPollThatIgnoresAbsentMembers) {
    const PollId id = consensus::poll(1);
    WholeGroupCounts rule;
    rule.opens(consensus::GroupStory(3, {.size = 5}).machine,
               {id, consensus::member(1), 1, "trip"});
    VoteResult passed{.poll = id, .outcome = Outcome::yes, .yes_votes = 3, .electorate = 3};
    EXPECT_THROW(rule.received(passed), RuleBroken);
    passed.absent = 2;
    EXPECT_NO_THROW(rule.received(passed));
    passed.yes_votes = 2;
    EXPECT_THROW(rule.received(passed), RuleBroken);
}

TEST(ResultsStayDelivered, DetectsTheRepetitionOfAnOldResult) {
    const MemberId member = consensus::member(1);
    ResultsStayDelivered rule;
    rule.received(member, consensus::poll(1), 1s);
    rule.received(member, consensus::poll(2), 10s);
    rule.disk_is_idle(member, 10s);
    rule.starts_again(member, false);
    EXPECT_NO_THROW(rule.received(member, consensus::poll(2), 11s));
    EXPECT_THROW(rule.received(member, consensus::poll(1), 11s), RuleBroken);
}

TEST(ActionsAsDispatched, DetectsALateHandlerAndAnUninformedMember) {
    const PollId id = consensus::poll(1);
    ActionsAsDispatched rule;
    rule.woke(1, {id, "trip", 5s, 100ms}, 60ms, 1s);
    EXPECT_THROW(rule.dispatched_as_due(1, id, 1050ms), RuleBroken);
    rule.had_no_vote(2, id, true, 1s, 100ms);
    EXPECT_THROW(rule.had_no_vote(2, id, true, 2s, 100ms), RuleBroken);
}

TEST(LeaderRequests, DetectsARetryInALaterTermAndAFalseRefusal) {
    LeaderRequests rule;
    rule.requested(1, 7, "open");
    rule.appended("open", 3);
    rule.retried(1, 8, 7);
    EXPECT_THROW(rule.appended("open", 5), RuleBroken);
    rule.answered(1, {8, Error{ErrorCode::not_leader, "deposed"}, 0, {}});
    EXPECT_THROW(rule.applied("open"), RuleBroken);
}

}  // namespace
}  // namespace quorate::sim
