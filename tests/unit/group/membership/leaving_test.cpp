// A member finishes leaving once its Leave command is applied, or when its waits have ended.
#include "group/membership/leaving.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Leaver : AmongOthers {
    explicit Leaver(std::uint32_t members = 3) : AmongOthers(members) {}

    std::vector<consensus::Command> proposed;
    Messages messages{services, [](MemberId, const wire::AppMessage&) {}};
    SuccessorWatch successors{services, watch};
    Leaving leaving{services,
                    watch,
                    successors,
                    messages,
                    [](MemberId, std::uint64_t) {},
                    [this](const consensus::Command& command) { proposed.push_back(command); }};
};

TEST(Leaving, FinishesImmediatelyIfTheMemberHasNotJoined) {
    Leaver here;
    here.leaving.begin(7, false);
    EXPECT_EQ(here.leaving.advance(), Leaving::Step::done);
    here.leaving.complete_request();
    const RequestDone done = here.told<RequestDone>().at(0);
    EXPECT_EQ(done.request, 7u);
    EXPECT_TRUE(done.ok());
}

TEST(Leaving, ProposesALeaveAndWaitsUntilItIsApplied) {
    Leaver here(1);
    here.enter();
    here.leaving.begin(7, false);
    EXPECT_EQ(here.leaving.advance(), Leaving::Step::commit_leave);
    EXPECT_EQ(here.leaving.advance(), Leaving::Step::commit_leave);
    ASSERT_EQ(here.proposed.size(), 1u) << "asked again after a while, not every turn";
    here.known.machine->apply(1, consensus::encode(here.proposed[0]));
    // No leadership transfer is needed, because member 1 is the only member.
    EXPECT_EQ(here.leaving.advance(), Leaving::Step::done);
}

TEST(Leaving, TheOnlyVoterAbandonsALearnerThatAcknowledgesNothingForTwoSeconds) {
    Leaver here;
    here.enter(1, 2);
    here.leaving.begin(7, false);
    EXPECT_EQ(here.leaving.advance(), Leaving::Step::commit_leave);
    ASSERT_EQ(here.proposed.size(), 1u);
    here.known.machine->apply(1, consensus::encode(here.proposed[0]));
    const auto advance_after = [&](Nanos time) {
        here.pass(time);
        here.successors.on_turn();
        return here.leaving.advance();
    };
    EXPECT_EQ(advance_after(0ms), Leaving::Step::seat_successor);
    EXPECT_EQ(advance_after(1999ms), Leaving::Step::seat_successor);
    EXPECT_EQ(advance_after(1ms), Leaving::Step::done);
    here.leaving.complete_request();
    EXPECT_EQ(here.told<RequestDone>().at(0).error.value().code, ErrorCode::timeout);
}

TEST(Leaving, TakesTwoSecondsAtMost) {
    Leaver here;
    here.enter();
    here.leaving.begin(7, false);
    EXPECT_EQ(here.leaving.advance(), Leaving::Step::commit_leave);
    here.pass(here.leaving.deadline() - here.context.now());
    EXPECT_EQ(here.leaving.advance(), Leaving::Step::done);
}

}  // namespace
}  // namespace quorate::group
