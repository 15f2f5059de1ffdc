// Across restarts and group resets, a timed action runs at the intended time, and each member
// reports exactly one outcome for it.
#include <array>

#include "room.h"

namespace quorate::testing {
namespace {

using OutcomeList = std::vector<std::string>;

/// A group of three that records each member's action outcomes, also across restarts.
struct Feeder {
    Feeder(ActionClock action_clock, bool is_durable, std::uint64_t seed = 1)
        : clock(action_clock), durable(is_durable), cluster{{.seed = seed}} {
        for (std::size_t i = 0; i < groups.size(); ++i) {
            cluster.add({}, [this, i](Coordinator& started) { join(started, i); });
        }
        cluster.elect(host(1));
        cluster.run_for(5s);
    }
    void join(Coordinator& coordinator, std::size_t i) {
        MemberOptions options;
        options.clock = clock;
        if (durable) options.data_dir = "data";
        Group& group =
            coordinator.join_group("feeder", "A", {.size = 3, .durable = durable}, options);
        groups[i] = &group;
        group.on_vote_request([this, &group](const VoteRequest& request) {
            if (votes) group.send_vote(request.poll, true);
        });
        group.set_actuator([this](const ActionDue&) { ran_at.push_back(cluster.now()); });
        group.on_action_due([this, i](const auto& e) { outcomes[i].push_back("due " + e.topic); });
        group.on_action_missed(
            [this, i](const auto& e) { outcomes[i].push_back("missed " + e.topic); });
        group.on_action_cancelled(
            [this, i](const auto& e) { outcomes[i].push_back("cancelled " + e.topic); });
    }
    Coordinator& host(std::size_t i) const { return cluster.hosts()[i]; }
    PollId agree(const char* topic, Duration delay, ActionOptions options = {}) {
        const PollId poll =
            groups[1]->await(groups[1]->request_action_in(topic, delay, options))->poll;
        cluster.run_for(100ms);
        return poll;
    }
    void restart_all_but_first() {
        cluster.restart(host(1));
        cluster.restart(host(2));
    }
    void forbid_going_back() {
        cluster.add_invariant("the survivor's clock never goes back",
                              [this, last = Duration{}]() mutable {
                                  const Duration now = groups[0]->action_time();
                                  return std::exchange(last, now) <= now;
                              });
    }
    void cut_power_at_first_outcome() {
        ASSERT_TRUE(cluster.run_until([&] { return !outcomes[0].empty(); }));
        cluster.power_off(host(0));
    }
    void expect_all_ran_at(Duration meant) const {
        EXPECT_EQ(ran_at.size(), 3U);
        for (const Duration each : ran_at) EXPECT_LT(std::chrono::abs(each - meant), 5ms);
    }

    ActionClock clock;
    bool durable;
    bool votes = true;
    std::array<Group*, 3> groups{};
    std::array<OutcomeList, 3> outcomes;
    std::vector<Duration> ran_at;
    Cluster cluster;
};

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
    feeder.groups[1]->request_action_in("second", 5s);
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
