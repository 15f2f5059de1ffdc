// The Retime and FinishRetime commands in the state machine.
#include <gtest/gtest.h>

#include "tests/unit/consensus/group_story.h"

namespace quorate::consensus {
namespace {

using namespace std::chrono_literals;

Effects retime(GroupStory& group, const Timing& timing, std::uint64_t request = 1) {
    return group.apply(Retime{member(1), request, timing});
}

/// Returns the outcome of `request` among `effects`, or null if there is none.
const Retimed* answer_to(std::uint64_t request, const Effects& effects) {
    for (const Effect& effect : effects) {
        const auto* answer = std::get_if<Retimed>(&effect);
        if (answer != nullptr && answer->request == request) return answer;
    }
    return nullptr;
}

TEST(Retiming, SwitchToLongerTimeoutsCompletesImmediately) {
    GroupStory group(3);
    const Effects effects = retime(group, Timing::wan());
    ASSERT_TRUE(answer_to(1, effects));
    EXPECT_FALSE(answer_to(1, effects)->error);
    EXPECT_EQ(group.machine.spec().timing, Timing::wan());
    EXPECT_EQ(group.machine.longest_lease(), 1s);
    EXPECT_EQ(group.machine.founding().retimings, 1u);
}

TEST(Retiming, SwitchToShorterTimeoutsCompletesAfterOldLeasesExpire) {
    GroupStory group(3);
    EXPECT_TRUE(only<TimingChanged>(retime(group, Timing::rt()))) << "nobody is answered yet";
    const std::uint64_t since = group.index;
    EXPECT_EQ(group.machine.spec().timing, Timing::rt());
    EXPECT_TRUE(group.apply(FinishRetime{since + 1}).empty());
    group.machine = *StateMachine::restore(group.machine.serialize());
    EXPECT_EQ(group.machine.longest_lease(), 150ms);
    EXPECT_EQ(group.machine.founding().retimings, 1u);
    EXPECT_TRUE(answer_to(1, group.apply(FinishRetime{since})));
    EXPECT_EQ(group.machine.longest_lease(), 15ms);
}

TEST(Retiming, RequestForTheCurrentTimingChangesNothing) {
    GroupStory group(3);
    EXPECT_TRUE(only<Retimed>(retime(group, Timing::lan())));
    EXPECT_EQ(group.machine.founding().retimings, 0u);
}

TEST(Retiming, RepeatedRequestKeepsWaitingForOldLeases) {
    GroupStory group(3);
    retime(group, Timing::rt());
    const std::uint64_t since = group.index;
    EXPECT_TRUE(retime(group, Timing::rt()).empty()) << "the same request, twice";
    const Effects again = retime(group, Timing::rt(), 2);
    ASSERT_TRUE(only<Retimed>(again));
    EXPECT_EQ(answer_to(1, again)->error->code, ErrorCode::unknown_outcome);
    EXPECT_TRUE(answer_to(2, group.apply(FinishRetime{since})));
}

TEST(Retiming, SupersedingRequestKeepsTheLongestLease) {
    GroupStory group(3);
    retime(group, Timing::wan());
    retime(group, Timing::rt(), 2);
    const std::uint64_t first = group.index;
    const Effects effects = retime(group, Timing::lan(), 3);
    ASSERT_TRUE(answer_to(2, effects));
    EXPECT_EQ(answer_to(2, effects)->error->code, ErrorCode::too_late);
    EXPECT_TRUE(group.apply(FinishRetime{first}).empty());
    EXPECT_EQ(group.machine.longest_lease(), 1s);
}

TEST(Retiming, IsRefusedIfTheElectionTimeoutExceedsTheRefoundAfterOption) {
    GroupStory group(3);
    const Effects effects = retime(group, {1s, 5s, 20s, 30s});
    ASSERT_TRUE(only<Retimed>(effects));
    EXPECT_NE(only<Retimed>(effects)->error->message.find("refound_after"), std::string::npos);
    EXPECT_EQ(group.machine.spec().timing, Timing::lan());
}

TEST(Retiming, IsRefusedIfAMembersProtocolLevelIsTooLow) {
    GroupStory group(3);
    Founding founding = group.machine.founding();
    founding.roster.back().level = level_of_retiming - 1;
    group.machine = StateMachine(founding);
    const Effects effects = retime(group, Timing::wan());
    ASSERT_TRUE(only<Retimed>(effects));
    EXPECT_EQ(only<Retimed>(effects)->error->code, ErrorCode::refused);
    EXPECT_EQ(group.machine.spec().timing, Timing::lan());
}

}  // namespace
}  // namespace quorate::consensus
