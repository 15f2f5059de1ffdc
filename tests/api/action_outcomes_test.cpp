// Across restarts and group resets, a timed action runs at the intended time, and each member
// reports exactly one outcome for it.
#include "feeder.h"

namespace quorate::testing {
namespace {

TEST(GroupClockContinuity, ARestartedLeaderContinuesTheSurvivorsClock) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Feeder feeder(ActionClock::group, true, seed);
        feeder.forbid_going_back();
        Group& survivor = *feeder.groups[0];
        std::optional<Duration> meant;
        survivor.on_leader_elected([&](const LeaderElected&) {
            if (meant) return;
            meant = feeder.cluster.now() + 1500ms;
            survivor.request_action("trip", survivor.action_time() + 1500ms);
        });
        feeder.restart_all_but_first();
        feeder.cluster.run_for(10s);
        feeder.expect_all_ran_at(meant.value());
    }
}

TEST(GroupClockContinuity, TheLeadersClockCatchesUpWithASurvivorThatMissedTheElection) {
    for (const bool durable : {false, true}) {
        Feeder feeder(ActionClock::group, durable);
        feeder.forbid_going_back();
        feeder.cluster.pause(feeder.host(0));
        feeder.restart_all_but_first();
        feeder.cluster.run_for(3s);
        Group& restarted = *feeder.groups[1];
        const Duration stale = restarted.action_time();
        ASSERT_LT(stale, 3s);
        feeder.cluster.resume(feeder.host(0));
        feeder.cluster.run_for(3s);
        const auto refused = restarted.await(restarted.request_action("early", stale + 20s));
        ASSERT_FALSE(refused);
        EXPECT_EQ(refused.error().code, ErrorCode::clock_unsynchronised);
        const Duration meant = feeder.cluster.now() + 2s;
        feeder.agree("trip", 2s);
        feeder.cluster.run_for(3s);
        feeder.expect_all_ran_at(meant);
    }
}

TEST(GroupClockContinuity, SurvivesAGroupReset) {
    Feeder feeder(ActionClock::group, false);
    feeder.forbid_going_back();
    Group& survivor = *feeder.groups[0];
    const MemberId before = survivor.id();
    const Duration meant = feeder.cluster.now() + 8s;
    const Duration at = survivor.action_time() + 8s;
    feeder.restart_all_but_first();
    feeder.cluster.run_for(6s);
    ASSERT_NE(survivor.id(), before);
    ASSERT_TRUE(survivor.await(survivor.request_action("trip", at)));
    feeder.cluster.run_for(3s);
    feeder.expect_all_ran_at(meant);
}

TEST(GroupClockContinuity, AnActionWithAnOpenVoteDoesNotRunAfterAllMembersRestart) {
    Feeder feeder(ActionClock::group, true);
    feeder.votes = false;
    feeder.agree("trip", 6s, {.timeout = 5s});
    feeder.votes = true;
    feeder.cluster.restart(feeder.host(0));
    feeder.restart_all_but_first();
    feeder.cluster.run_for(20s);
    EXPECT_TRUE(feeder.ran_at.empty());
}

TEST(ActionOutcome, StaysPendingWhileADurableMemberIsStopped) {
    for (const Duration away : {1s, 6s}) {
        Feeder feeder(ActionClock::realtime, true);
        feeder.agree("trip", 5s);
        for (int round = 0; round < 2; ++round) {
            ASSERT_TRUE(feeder.host(0).stop_group(*feeder.groups[0]));
            feeder.cluster.run_for(away);
            feeder.join(feeder.host(0), 0);
            feeder.cluster.run_for(6s);
        }
        EXPECT_EQ(feeder.outcomes[0], OutcomeList{away < 5s ? "due trip" : "missed trip"});
    }
}

TEST(ActionOutcome, StaysMissedAfterLeavingAndRejoining) {
    Feeder feeder(ActionClock::group, true);
    feeder.agree("trip", 5s);
    ASSERT_TRUE(feeder.host(0).leave_group(*feeder.groups[0]));
    feeder.cluster.run_for(1s);
    feeder.join(feeder.host(0), 0);
    feeder.cluster.run_for(6s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
    EXPECT_EQ(feeder.ran_at.size(), 2U);
}

TEST(ActionOutcome, ActionMissedBecauseItsMemberLeftDoesNotRunAfterAPowerLoss) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        Feeder feeder(ActionClock::realtime, true, seed);
        feeder.agree("trip", 5s);
        ASSERT_TRUE(feeder.host(0).leave_group(*feeder.groups[0]));
        feeder.cut_power_at_first_outcome();
        feeder.cluster.restart(feeder.host(0));
        feeder.cluster.run_for(6s);
        EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
    }
}

TEST(ActionOutcome, IsReportedDueOnlyOnceAfterAPowerCutAndABackwardClockStep) {
    Feeder feeder(ActionClock::realtime, true);
    feeder.agree("trip", 2s, {.tolerance = 5s});
    feeder.cut_power_at_first_outcome();
    feeder.cluster.step_clock(feeder.host(0), -1s);
    feeder.cluster.restart(feeder.host(0));
    feeder.cluster.run_for(5s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"due trip"});
}

TEST(ActionOutcome, StaysMissedAfterAPowerCutWhileAnEarlierActionStillRuns) {
    Feeder feeder(ActionClock::realtime, true);
    feeder.agree("first", 4s);
    feeder.cluster.set_time_service(feeder.host(0), false);
    feeder.groups[1]->request_action("second", feeder.groups[1]->action_time() + 5s);
    feeder.cut_power_at_first_outcome();
    feeder.cluster.set_time_service(feeder.host(0), true);
    feeder.cluster.restart(feeder.host(0));
    feeder.cluster.run_for(6s);
    EXPECT_EQ(feeder.outcomes[0], (OutcomeList{"missed second", "due first"}));
}

TEST(ActionOutcome, StaysCancelledAfterAPowerCutInAPartition) {
    Feeder feeder(ActionClock::realtime, true);
    feeder.groups[1]->cancel_action(feeder.agree("trip", 4s));
    feeder.cut_power_at_first_outcome();
    feeder.cluster.isolate(feeder.host(0));
    feeder.cluster.restart(feeder.host(0));
    feeder.cluster.run_for(6s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"cancelled trip"});
}

TEST(ActionOutcome, IsMissedIfLatenessAndClockErrorTogetherExceedTheTolerance) {
    Feeder feeder(ActionClock::realtime, false);
    feeder.cluster.step_clock(feeder.host(0), -70ms);
    feeder.cluster.after(2140ms, [&] { feeder.cluster.resume(feeder.host(0)); });
    feeder.agree("trip", 2s);
    feeder.cluster.pause(feeder.host(0));
    feeder.cluster.run_for(3s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(ActionDelay, MustBeFiniteAndExceedTheVoteTimeout) {
    Room room(1);
    for (const Duration delay : {Duration::min(), Duration(1s), Duration::max()}) {
        const Request request = room[0].group.request_action_in(std::string("trip"), delay);
        ASSERT_FALSE(request);
        EXPECT_EQ(request.error().code, ErrorCode::bad_argument);
    }
}

TEST(ActionOutcome, IsReportedMissedAfterACrashShortlyBeforeTheAction) {
    Feeder feeder(ActionClock::realtime, true);
    const Duration due = feeder.cluster.now() + 2s;
    feeder.agree("trip", 2s);
    feeder.cluster.run_for(due - 15ms - feeder.cluster.now());
    feeder.cluster.crash(feeder.host(0));
    feeder.cluster.run_for(1s);
    feeder.cluster.restart(feeder.host(0));
    feeder.cluster.run_for(3s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

}  // namespace
}  // namespace quorate::testing
