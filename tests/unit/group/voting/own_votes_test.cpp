// A member's own votes, from the vote request to the result.
#include "group/voting/own_votes.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;
using consensus::member;
using consensus::poll;

struct Elector : OneMember {
    Elector() : OneMember(3) {}

    bool somebody_leads = true;
    std::vector<consensus::CastVote> sent;
    GroupState known;
    RecentPolls recorder{context, known};
    OwnVotes own_votes{
        context, clocks, group.machine, recorder, mailbox, [this](const consensus::CastVote& vote) {
            if (somebody_leads) sent.push_back(vote);
            return somebody_leads;
        }};
};

ErrorCode code_of(const std::vector<RequestDone>& answers) {
    return answers.size() == 1 && answers[0].error ? answers[0].error->code : ErrorCode::left;
}

TEST(OwnVotes, ResendsAVoteUntilItIsCountedAndReportsTheResult) {
    Elector here;
    here.group.ask(Voting::majority);
    here.own_votes.ask(here.open_poll());
    const auto asked = here.told<VoteRequest>();
    ASSERT_EQ(asked.size(), 1u);
    EXPECT_EQ(asked[0].topic, "open breaker 7");

    here.own_votes.cast({5, poll(1), true});
    ASSERT_EQ(here.sent.size(), 1u);
    EXPECT_TRUE(here.sent[0].yes);
    const auto answers = here.told<RequestDone>();
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_FALSE(answers[0].error);

    here.own_votes.on_heartbeat();
    EXPECT_EQ(here.sent.size(), 1u) << "it may be on its way";
    here.pass(2 * here.context.timing().heartbeat);
    here.own_votes.on_heartbeat();
    EXPECT_EQ(here.sent.size(), 2u);

    here.group.vote(1, true);
    here.own_votes.settled(poll(1));
    here.pass(1s);
    here.own_votes.on_heartbeat();
    EXPECT_EQ(here.sent.size(), 2u);

    const auto effects = here.group.vote(2, true);
    here.own_votes.closed(*consensus::only<consensus::PollClosed>(effects));
    const auto results = here.told<VoteResult>();
    ASSERT_EQ(results.size(), 1u);
    EXPECT_TRUE(results[0].yes());
}

TEST(OwnVotes, BuffersAVoteWhileThereIsNoLeader) {
    Elector here;
    here.group.ask(Voting::majority);
    here.somebody_leads = false;
    here.own_votes.cast({5, poll(1), false});
    EXPECT_TRUE(here.sent.empty());
    here.somebody_leads = true;
    here.own_votes.send_all_again();
    ASSERT_EQ(here.sent.size(), 1u);
    EXPECT_FALSE(here.sent[0].yes);
}

TEST(OwnVotes, BrieflyBuffersAVoteThatPrecedesItsPoll) {
    Elector here;
    here.own_votes.cast({5, poll(1), true});
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.group.ask(Voting::majority);
    here.own_votes.cast_early();
    EXPECT_EQ(here.sent.size(), 1u);
    EXPECT_EQ(here.told<RequestDone>().size(), 1u);

    here.own_votes.cast({6, poll(9), true});
    here.pass(here.context.timing().election_max);
    here.own_votes.cast_early();
    EXPECT_EQ(code_of(here.told<RequestDone>()), ErrorCode::unknown_poll);
}

TEST(OwnVotes, RejectsASecondVoteInTheSamePoll) {
    Elector here;
    here.group.ask(Voting::majority);
    here.own_votes.cast({5, poll(1), true});
    here.told<RequestDone>();
    here.own_votes.cast({6, poll(1), false});
    EXPECT_EQ(code_of(here.told<RequestDone>()), ErrorCode::already_voted);
}

TEST(OwnVotes, VotesNoAutomaticallyIfTheClockErrorExceedsTheTolerance) {
    Elector here;
    here.clocks.wall().pending_until = base::long_ago;
    here.clock.error = 2ms;
    here.ask_for_action(10s, 1ms);
    here.own_votes.ask(here.open_poll());
    ASSERT_EQ(here.sent.size(), 1u);
    EXPECT_FALSE(here.sent[0].yes);
    EXPECT_TRUE(here.sent[0].unsynchronised);
    here.told<RequestDone>();
    here.own_votes.cast({5, poll(1), true});
    EXPECT_EQ(code_of(here.told<RequestDone>()), ErrorCode::clock_unsynchronised);
    here.clock.error.reset();
    const std::string why = here.clocks.explain_unsuitable_clock(*here.open_poll().action);
    EXPECT_NE(why.find("MemberOptions::clock_error"), std::string::npos) << why;
}

TEST(OwnVotes, StopsResendingAVoteThatASnapshotContains) {
    Elector here;
    here.group.ask(Voting::majority);
    here.own_votes.cast({5, poll(1), true});
    here.group.vote(1, true);  // the snapshot contains this vote
    here.own_votes.restored();
    here.pass(1s);
    here.own_votes.on_heartbeat();
    EXPECT_EQ(here.sent.size(), 1u);
}

}  // namespace
}  // namespace quorate::group
