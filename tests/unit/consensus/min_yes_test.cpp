// Polls that need a minimum number of yes votes.
#include "tests/unit/consensus/group_story.h"

namespace quorate::consensus {
namespace {

struct MinYes : testing::Test {
    MinYes() { group.apply(RaiseLevel{level_of_min_yes}); }
    Effects open(Voting kind, std::uint32_t min_yes) {
        return group.apply(OpenPoll{
            poll(1), member(1), 1, "trip", kind, std::chrono::seconds(1), {}, {}, min_yes});
    }
    void restore() { group.machine = *StateMachine::restore(group.machine.serialize()); }
    bool was_unreachable() const { return group.machine.find_result(poll(1))->min_yes_unreachable; }

    GroupStory group{5};
};

TEST_F(MinYes, PollWithAMajorityStaysOpenUntilMinYesIsReachedEvenAfterASnapshotRestore) {
    open(Voting::majority, 4);
    for (std::uint64_t voter = 1; voter <= 3; ++voter)
        EXPECT_TRUE(still_open(group.vote(voter, true)));
    restore();
    EXPECT_TRUE(still_open(group.vote(4, false)));
    EXPECT_EQ(outcome_of(group.vote(5, true)), "yes 4:1 of 5");
    EXPECT_FALSE(was_unreachable());
}

TEST_F(MinYes, PollFailsOnceTooFewVotersRemainToReachMinYes) {
    open(Voting::majority, 4);
    EXPECT_TRUE(still_open(group.vote(2, false)));
    EXPECT_EQ(outcome_of(group.leave(3)), "no 0:1 of 5");
    restore();
    EXPECT_TRUE(was_unreachable());
}

TEST_F(MinYes, ConsensusPollStillRequiresUnanimityWithALowMinYes) {
    open(Voting::consensus, 1);
    EXPECT_TRUE(still_open(group.vote(1, true)));
    EXPECT_EQ(outcome_of(group.vote(2, false)), "no 1:1 of 5");
    EXPECT_FALSE(was_unreachable());
}

TEST_F(MinYes, IsRejectedIfTheGroupsProtocolLevelIsTooLow) {
    group = GroupStory(5);
    const Effects effects = open(Voting::majority, 4);
    ASSERT_NE(only<PollRejected>(effects), nullptr);
    EXPECT_EQ(only<PollRejected>(effects)->error.code, ErrorCode::refused);
    EXPECT_TRUE(group.machine.open_polls().empty());
}

}  // namespace
}  // namespace quorate::consensus
