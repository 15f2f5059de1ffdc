// Timed actions work under ordinary time services or none, and one wrong clock neither acts nor
// blocks the others.
#include "feeder.h"

namespace quorate::testing {
namespace {

Result<RequestDone> request_at(Group& group, const char* topic, Duration delay) {
    return group.await(group.request_action(topic, group.action_time() + delay));
}

void install_everywhere(Feeder& feeder, TimeService service) {
    for (Coordinator& host : feeder.cluster.hosts())
        feeder.cluster.install_time_service(host, service);
}

TEST(WallClocks, TheFirstActionAfterAColdStartRunsUnderEachTimeService) {
    for (const TimeService service :
         {TimeService::chrony, TimeService::timesyncd, TimeService::phc2sys}) {
        Feeder feeder(ActionClock::realtime, false);
        install_everywhere(feeder, service);
        feeder.cluster.restart(feeder.host(0));
        feeder.restart_all_but_first();
        const Duration meant = feeder.cluster.now() + 3s;
        ASSERT_TRUE(request_at(*feeder.groups[0], "close", 3s));
        feeder.cluster.run_for(4s);
        feeder.expect_all_ran_at(meant);
    }
}

TEST(WallClocks, ASteppedClockMissesAtTheRightTimeDespiteItsStatedError) {
    for (const std::size_t faulty : {0U, 1U}) {
        for (const Duration step : {-37s, -1s, 1s, 3600s}) {
            for (const Duration notice : {1500ms, 1ms}) {
                Feeder feeder(ActionClock::tai, false, 1, 100us);
                const Duration meant = feeder.cluster.now() + 2s;
                feeder.agree("close", 2s);
                feeder.cluster.run_for(meant - notice - feeder.cluster.now());
                feeder.cluster.step_clock(feeder.host(faulty), step);
                feeder.cluster.run_for(notice + 50ms);
                feeder.expect_all_ran_at(meant, 2);
                EXPECT_EQ(feeder.outcomes[faulty], OutcomeList{"missed close"});
                EXPECT_NE(feeder.last_reason.find("differs from the majority's"),
                          std::string::npos);
            }
        }
    }
}

TEST(WallClocks, APartitionedMemberNoticesItsOwnStep) {
    Feeder feeder(ActionClock::realtime, false, 1, 100us);
    feeder.agree("close", 5s);
    feeder.cluster.isolate(feeder.host(0));
    feeder.cluster.run_for(2s);
    feeder.cluster.step_clock(feeder.host(0), 1s);
    feeder.cluster.run_for(4s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed close"});
}

TEST(WallClocks, OfTwoRemainingClocksTheOneWithoutAStepActs) {
    Feeder feeder(ActionClock::realtime, false, 1, 100us);
    const Duration meant = feeder.cluster.now() + 5s;
    feeder.agree("close", 5s);
    feeder.cluster.power_off(feeder.host(2));
    feeder.cluster.run_for(2s);
    feeder.cluster.step_clock(feeder.host(1), 1s);
    feeder.cluster.run_for(4s);
    feeder.expect_all_ran_at(meant, 1);
}

TEST(WallClocks, ALeaderWithAWrongClockBlocksNoRequestAndNoCancellation) {
    for (const std::optional<Duration> stated :
         {std::optional<Duration>(), std::optional<Duration>(100us)}) {
        Feeder feeder(ActionClock::realtime, false, 1, stated);
        const PollId armed = feeder.agree("close", 8s);
        feeder.cluster.step_clock(feeder.host(1), 2h);
        Group& follower = *feeder.groups[0];
        EXPECT_TRUE(request_at(follower, "open", 2s));
        EXPECT_TRUE(follower.await(follower.cancel_action(armed)));
        feeder.cluster.run_for(9s);
        EXPECT_EQ(feeder.outcomes[2], (OutcomeList{"cancelled close", "due open"}));
    }
}

TEST(WallClocks, ADelayNeedsNoTimeServiceAndSurvivesAFailover) {
    Feeder feeder(ActionClock::realtime, false);
    for (std::size_t i = 0; i < 3; ++i) {
        feeder.cluster.set_time_service(feeder.host(i), false);
        feeder.cluster.step_clock(feeder.host(i), 1h * static_cast<int>(i));
    }
    EXPECT_EQ(request_at(*feeder.groups[1], "noon", 2s).error().code,
              ErrorCode::clock_unsynchronised);
    const Duration meant = feeder.cluster.now() + 3s;
    const Duration scheduled = feeder.groups[1]->action_time() + 3s;
    ActionDue due;
    feeder.groups[0]->on_action_due([&](const ActionDue& event) { due = event; });
    feeder.agree("close", 3s);
    feeder.cluster.power_off(feeder.host(1));
    feeder.cluster.run_for(4s);
    feeder.expect_all_ran_at(meant, 2);
    EXPECT_EQ(due.scheduled, scheduled);
    EXPECT_LT(std::chrono::abs(due.actual - scheduled), 1ms);
}

TEST(WallClocks, AStepThatIsCorrectedInTimeHasNoEffectEvenAcrossARestart) {
    Feeder feeder(ActionClock::realtime, true, 1, 100us);
    const Duration meant = feeder.cluster.now() + 5s;
    feeder.agree("close", 5s);
    feeder.cluster.step_clock(feeder.host(0), 24h);
    feeder.cluster.run_for(1s);
    feeder.cluster.restart(feeder.host(0));
    feeder.cluster.run_for(1s);
    feeder.cluster.step_clock(feeder.host(0), -24h);
    feeder.cluster.run_for(5s);
    feeder.expect_all_ran_at(meant);
}

TEST(WallClocks, AnActionPerformedInTheFutureDoesNotDiscardLaterOnesAtARestart) {
    Feeder feeder(ActionClock::realtime, true, 1, 100us);
    for (const Duration step : {24h, -24h}) {
        for (Coordinator& host : feeder.cluster.hosts()) feeder.cluster.step_clock(host, step);
        feeder.cluster.run_for(1s);
        feeder.agree("close", 3s);
        feeder.cluster.restart(feeder.host(0));
        feeder.cluster.run_for(4s);
    }
    EXPECT_EQ(feeder.outcomes[0], (OutcomeList{"due close", "due close"}));
}

TEST(WallClocks, OneWrongFounderDoesNotRaiseTheEpoch) {
    for (std::size_t faulty = 0; faulty < 3; ++faulty) {
        Feeder feeder(ActionClock::realtime, false);
        const std::uint64_t before = feeder.groups[0]->status().epoch;
        feeder.cluster.step_clock(feeder.host(faulty), 24h);
        feeder.cluster.restart(feeder.host(0));
        feeder.restart_all_but_first();
        feeder.cluster.run_for(3s);
        EXPECT_LT(feeder.groups[0]->status().epoch - before, 60U);
    }
}

TEST(WallClocks, OneWrongClockIsOutvotedInAGroupWithOneVoter) {
    for (std::size_t faulty = 0; faulty < 3; ++faulty) {
        Cluster cluster{{.seed = 1}};
        std::array<Group*, 3> groups{};
        for (Group*& group : groups) {
            cluster.add({}, [&group](Coordinator& host) {
                Group& joined = host.join_group("feeder", "A", {.size = 3, .max_voters = 1});
                group = &joined;
            });
        }
        cluster.step_clock(cluster.hosts()[faulty], 1h);
        cluster.run_for(5s);
        for (std::size_t i = 0; i < groups.size(); ++i)
            EXPECT_EQ(static_cast<bool>(request_at(*groups[i], "close", 3s)), i != faulty) << i;
    }
}

/// A durable group of three whose members differ in their role and stated clock error.
struct UnequalClocks {
    struct Clock {
        Role role;
        std::optional<Duration> stated;
        Duration offset;
    };
    explicit UnequalClocks(const std::array<Clock, 3>& clocks) {
        for (std::size_t i = 0; i < clocks.size(); ++i) {
            Coordinator& added =
                cluster.add({}, [this, i, clock = clocks[i]](Coordinator& started) {
                    MemberOptions options;
                    options.role = clock.role;
                    options.clock_error = clock.stated;
                    options.data_dir = "data";
                    Group& group =
                        started.join_group("feeder", "A", {.size = 3, .durable = true}, options);
                    groups[i] = &group;
                    group.on_vote_request(
                        [&group](const VoteRequest& e) { group.send_vote(e.poll, true); });
                    group.on_action_due([this, i](const auto&) { ++due[i]; });
                });
            cluster.step_clock(added, clocks[i].offset);
        }
        cluster.run_for(5s);
    }
    Coordinator& host(std::size_t i) const { return cluster.hosts()[i]; }
    bool first_may_request() {
        cluster.run_for(5s);
        return static_cast<bool>(request_at(*groups[0], "close", 3s));
    }

    std::array<Group*, 3> groups{};
    std::array<int, 3> due{};
    Cluster cluster{{.seed = 1}};
};

TEST(WallClocks, AWitnessBlocksARestartedControllerOnlyFromOutsideItsBound) {
    using Stated = std::optional<Duration>;
    for (const Stated controllers : {Stated(100us), Stated()}) {
        for (const Stated witness : {Stated(1s), Stated(), Stated(100ms)}) {
            for (const Duration offset : {400ms, -400ms}) {
                // Without a stated error, the simulated kernel reports the true one.
                UnequalClocks plant({{{Role::member, controllers, 0s},
                                      {Role::member, controllers, 0s},
                                      {Role::witness, witness, offset}}});
                plant.cluster.power_off(plant.host(1));
                plant.cluster.restart(plant.host(0));
                const bool is_within_bound = witness != 100ms;
                EXPECT_EQ(plant.first_may_request(), is_within_bound)
                    << witness.value_or(0s).count();
                plant.cluster.run_for(4s);
                EXPECT_EQ(plant.due[0], is_within_bound ? 1 : 0);
            }
        }
    }
}

TEST(WallClocks, AMajorityOfCoarseClocksDoesNotBlockAnExactOne) {
    UnequalClocks plant(
        {{{Role::member, 100us, 0s}, {Role::member, 1s, 400ms}, {Role::witness, 1s, 400ms}}});
    EXPECT_TRUE(plant.first_may_request());
    plant.cluster.elect(plant.host(1));
    plant.cluster.restart(plant.host(0));
    EXPECT_TRUE(plant.first_may_request());
}

TEST(WallClocks, TwoClocksAtOppositeEndsOfTheirBoundsDoNotBlockEachOther) {
    UnequalClocks plant(
        {{{Role::member, 90ms, -80ms}, {Role::member, 90ms, 80ms}, {Role::witness, 90ms, 80ms}}});
    EXPECT_TRUE(plant.first_may_request());
}

TEST(WallClocks, AWitnessWithAWideBoundStillRevealsAStepAndItsCorrection) {
    UnequalClocks plant(
        {{{Role::member, 100us, 0s}, {Role::member, 100us, 0s}, {Role::witness, 1s, 0s}}});
    plant.cluster.power_off(plant.host(1));
    ASSERT_TRUE(plant.first_may_request());
    plant.cluster.step_clock(plant.host(0), 400ms);
    EXPECT_FALSE(plant.first_may_request());
    plant.cluster.step_clock(plant.host(0), -400ms);
    EXPECT_TRUE(plant.first_may_request());
}

TEST(WallClocks, AWitnessWithAWideBoundStillBreaksATie) {
    UnequalClocks plant(
        {{{Role::member, 100us, 400ms}, {Role::member, 100us, 0s}, {Role::witness, 1s, 0s}}});
    EXPECT_FALSE(plant.first_may_request());
    EXPECT_TRUE(request_at(*plant.groups[1], "close", 3s));
}

TEST(WallClocks, StatusAndMetricsShowTheOffset) {
    Feeder feeder(ActionClock::realtime, false);
    feeder.cluster.step_clock(feeder.host(1), -37s);
    feeder.cluster.run_for(1s);
    for (std::size_t i = 0; i < 3; ++i) {
        const GroupStatus status = feeder.groups[i]->status();
        ASSERT_TRUE(status.clock_offset);
        EXPECT_LE(std::chrono::abs(*status.clock_offset + (i == 1 ? 37s : 0s)),
                  status.clock_offset_error);
        EXPECT_LT(status.clock_offset_error, 5ms);
    }
    EXPECT_LT(feeder.groups[1]->metrics().clock_offset.value_or(0s), -36s);
}

}  // namespace
}  // namespace quorate::testing
