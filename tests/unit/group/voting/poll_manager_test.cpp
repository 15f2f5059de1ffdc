// The entries that a leader appends for polls and actions, and their timing.
#include "group/voting/poll_manager.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;
using consensus::member;
using consensus::poll;

struct Keeping : OneMember {
    explicit Keeping(std::uint32_t members) : OneMember(members) {}

    /// Returns the commands of type C that were appended since the last call.
    template <class C>
    std::vector<C> appended() {
        std::vector<C> found;
        for (const consensus::Command& command : std::exchange(log, {})) {
            if (const auto* each = std::get_if<C>(&command)) found.push_back(*each);
        }
        return found;
    }
    std::vector<consensus::Command> log;
    PollManager keeper{context, clocks, group.machine,
                       [this](const consensus::Command& command) { log.push_back(command); }};
};

TEST(PollManager, BatchesVotesUntilTheDecidingOneArrives) {
    Keeping leader(5);
    leader.group.ask(Voting::majority);
    leader.keeper.opened(leader.open_poll());
    leader.keeper.collect({poll(1), member(2), true});
    leader.keeper.collect({poll(1), member(2), true});  // a retransmission
    leader.keeper.collect({poll(1), member(3), true});
    EXPECT_TRUE(leader.log.empty());
    leader.keeper.collect({poll(1), member(4), true});
    EXPECT_EQ(leader.appended<consensus::CastVote>().size(), 3u);
}

TEST(PollManager, AppendsABatchedVoteWithinAHeartbeatInterval) {
    Keeping leader(5);
    leader.group.ask(Voting::majority);
    leader.keeper.opened(leader.open_poll());
    leader.keeper.collect({poll(1), member(2), true});
    const Nanos due = leader.context.timers.at(Timer::polls);
    EXPECT_LT(due, leader.context.now() + leader.context.timing().heartbeat);
    leader.pass(due - leader.context.now());
    leader.keeper.on_turn();
    EXPECT_EQ(leader.appended<consensus::CastVote>().size(), 1u);
}

TEST(PollManager, CountsAppendedVotesThatAreNotCommittedYet) {
    Keeping leader(3);
    leader.group.ask(Voting::majority);
    leader.keeper.collect({poll(1), member(2), true});
    leader.keeper.append_votes();
    leader.keeper.collect({poll(1), member(3), true});
    EXPECT_EQ(leader.appended<consensus::CastVote>().size(), 2u);
}

TEST(PollManager, BuffersTheVotesAfterTheDecidingOne) {
    Keeping leader(5);
    leader.group.ask(Voting::consensus);
    for (const std::uint64_t voter : {2, 3, 4})
        leader.keeper.collect({poll(1), member(voter), false});
    EXPECT_EQ(leader.appended<consensus::CastVote>().size(), 1u);
    leader.pass(leader.context.timing().heartbeat);
    leader.keeper.on_turn();
    EXPECT_EQ(leader.appended<consensus::CastVote>().size(), 2u);
    EXPECT_GT(leader.run(leader.keeper, Timer::polls),
              leader.context.now() + leader.context.timing().heartbeat)
        << "no vote is buffered";
}

TEST(PollManager, AppendsAResentVoteAgainUntilItIsCounted) {
    Keeping leader(3);
    leader.group.ask(Voting::consensus);
    for (int attempt = 0; attempt < 2; ++attempt) {
        leader.keeper.collect({poll(1), member(2), false});
        leader.pass(leader.context.timing().heartbeat);
        leader.keeper.on_turn();
        EXPECT_EQ(leader.appended<consensus::CastVote>().size(), 1u);
    }
}

TEST(PollManager, ExpiresAPollAtItsTimeoutAndRetriesUntilItCloses) {
    Keeping leader(3);
    leader.group.ask(Voting::majority);  // with a timeout of 1 s
    leader.keeper.opened(leader.open_poll());
    leader.pass(999ms);
    leader.keeper.on_turn();
    EXPECT_TRUE(leader.log.empty());
    leader.pass(1ms);
    leader.keeper.on_turn();
    EXPECT_EQ(leader.appended<consensus::ExpirePoll>().size(), 1u);
    leader.keeper.on_turn();
    EXPECT_TRUE(leader.log.empty());
    leader.pass(leader.context.timing().election_max);
    leader.keeper.on_turn();
    EXPECT_EQ(leader.appended<consensus::ExpirePoll>().size(), 1u);
    leader.keeper.closed(poll(1));
    EXPECT_EQ(leader.run(leader.keeper, Timer::polls), base::never);
}

TEST(PollManager, DropsAVoteThatArrivesAfterTheDeadline) {
    for (const bool was_suspended : {false, true}) {
        Keeping leader(1);
        leader.group.ask(Voting::majority);
        leader.keeper.opened(leader.open_poll());
        leader.pass(was_suspended ? 0s : 1s);
        if (was_suspended) leader.context.time.elapsed += 1s;
        leader.keeper.collect({poll(1), member(1), true});
        leader.keeper.on_turn();
        leader.keeper.collect({poll(1), member(1), true});
        ASSERT_EQ(leader.log.size(), 1U);
        EXPECT_EQ(leader.appended<consensus::ExpirePoll>().size(), 1U);
    }
}

TEST(PollManager, TimestampsTheAgreementOnAnAction) {
    Keeping leader(1);
    leader.clocks.wall().pending_until = base::long_ago;
    leader.pass(5s);
    leader.ask_for_action(60s);
    leader.group.vote(1, true);
    leader.keeper.agreed(poll(1));
    leader.keeper.on_turn();
    const auto closings = leader.appended<consensus::CloseAction>();
    ASSERT_EQ(closings.size(), 1u);
    EXPECT_EQ(closings[0].stamp.earliest, 5s - 10us) << "the clock may be off by 10 us";
    EXPECT_EQ(closings[0].stamp.latest, 5s + 10us);
}

TEST(PollManager, TakesOverTheOpenPollsOfThePreviousLeader) {
    OneMember member_1(3);
    member_1.group.ask(Voting::majority);
    PollManager later(member_1.context, member_1.clocks, member_1.group.machine,
                      [](const consensus::Command&) {});
    later.on_turn();
    EXPECT_EQ(member_1.run(later, Timer::polls), member_1.context.now() + 1s);
}

TEST(PollManager, CountsUnappliedPollsAgainstTheLimit) {
    Keeping leader(3);
    leader.context.options.member.open_polls = 2;
    leader.keeper.begin_to_lead(1);
    EXPECT_FALSE(leader.keeper.is_full());
    leader.keeper.will_open();
    EXPECT_TRUE(leader.keeper.is_full());
    leader.keeper.applied_open_poll();  // the state machine has rejected the poll
    EXPECT_FALSE(leader.keeper.is_full());
}

}  // namespace
}  // namespace quorate::group
