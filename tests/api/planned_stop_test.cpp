// A member whose departure would cost the quorum waits for its successor, and no other stop waits.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <tuple>

#include "quorate/testing.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

/// The parameters are GroupSpec::durable, and whether the member that stops is the leader.
class PlannedStop : public ::testing::TestWithParam<std::tuple<bool, bool>> {
protected:
    struct Robot {
        Coordinator* host = nullptr;
        Group* group = nullptr;
        std::optional<RequestDone> stopped = {};
    };

    Robot& add() {
        CoordinatorOptions options{.component = "robot-" + std::to_string(robots.size())};
        options.leave_timeout = leave_timeout;
        if (spec.durable) options.data_dir = "/data";
        Coordinator& host = cluster.add(options);
        Group& group = host.join_group("fleet", "A", spec);
        return robots.emplace_back(Robot{&host, &group});
    }
    void start() {
        for (std::uint32_t i = 0; i < spec.size; ++i) add();
        const Coordinator& leader = cluster.run_until_leader();
        cluster.run_for(5s);
        const auto found = std::ranges::find(robots, &leader, &Robot::host);
        std::iter_swap(robots.begin(), found);
    }
    /// Replaces a failed member of three by a spare, which is paused as soon as it is admitted.
    Robot& start_with_paused_spare() {
        start();
        cluster.power_off(*robots[2].host);
        cluster.run_for(7s);
        Robot& spare = add();
        EXPECT_TRUE(cluster.run_until([&] { return robots[0].group->size() == 3; }));
        cluster.pause(*spare.host);
        cluster.run_for(50ms);
        return spare;
    }
    Robot& stopping() { return robots[std::get<1>(GetParam()) ? 0 : 1]; }
    void stop(Robot& robot) {
        const RequestId request = *robot.host->stop_group(*robot.group);
        robot.group->on_request_done([&robot, request](const RequestDone& done) {
            if (done.request == request) robot.stopped = done;
        });
    }
    /// Returns whether the member stops within `limit`, and with the outcome `is_ok`.
    bool stops_within(Robot& robot, Duration limit, bool is_ok = true) {
        return cluster.run_until([&] { return robot.stopped.has_value(); }, limit) &&
               robot.stopped->ok() == is_ok;
    }
    bool gets_a_leader() {
        cluster.run_for(3s);
        return cluster.run_until([&] { return cluster.leader() != nullptr; }, 10s);
    }

    void SetUp() override { cluster.set_network({.min_delay = 10ms, .max_delay = 12ms}); }

    GroupSpec spec{.size = 3, .timing = Timing::wan(), .durable = std::get<0>(GetParam())};
    Duration leave_timeout = 60s;
    Cluster cluster{{.seed = 1}};
    std::deque<Robot> robots;
};
INSTANTIATE_TEST_SUITE_P(Roles, PlannedStop,
                         ::testing::Combine(::testing::Bool(), ::testing::Bool()));

TEST_P(PlannedStop, WaitsForASpareThatTheQuorumNeeds) {
    Robot& spare = start_with_paused_spare();
    stop(stopping());
    cluster.run_for(3s);
    ASSERT_FALSE(stopping().stopped);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "robot-3", stopping().group->status().waiting_for);
    cluster.resume(*spare.host);
    EXPECT_TRUE(stops_within(stopping(), 10s));
    EXPECT_TRUE(gets_a_leader());
}

TEST_P(PlannedStop, ReportsASpareThatMakesNoProgress) {
    start_with_paused_spare();
    stop(stopping());
    ASSERT_TRUE(stops_within(stopping(), 3 * spec.timing.peer_timeout, false));
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "abandoned the hand-over to robot-3",
                        stopping().stopped->error->message);
}

TEST_P(PlannedStop, EndsAtLeaveTimeout) {
    leave_timeout = 1500ms;
    start_with_paused_spare();
    stop(stopping());
    ASSERT_TRUE(stops_within(stopping(), leave_timeout, false));
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "leave_timeout",
                        stopping().stopped->error->message);
}

TEST_P(PlannedStop, IsQuickIfTheSpareIsStoppedToo) {
    Robot& spare = start_with_paused_spare();
    stop(stopping());
    cluster.run_for(1s);
    cluster.resume(*spare.host);
    stop(spare);
    EXPECT_TRUE(stops_within(stopping(), 2500ms));
}

TEST_P(PlannedStop, IsQuickWithoutASuccessor) {
    start();
    cluster.power_off(*robots[2].host);
    cluster.run_for(7s);
    stop(stopping());
    EXPECT_TRUE(stops_within(stopping(), 2100ms));
}

TEST_P(PlannedStop, IsQuickIfAQuorumRemainsBesideAPausedStandby) {
    spec.size = 4;
    spec.max_voters = 3;
    start();
    const auto standby = std::ranges::find_if(
        robots, [](const Robot& robot) { return robot.group->status().state == State::standby; });
    ASSERT_NE(standby, robots.end());
    std::iter_swap(standby, robots.begin() + 3);
    cluster.pause(*robots[3].host);
    stop(stopping());
    EXPECT_TRUE(stops_within(stopping(), 1s));
    EXPECT_TRUE(gets_a_leader());
}

TEST_P(PlannedStop, IsQuickIfAllMembersStop) {
    spec.size = 5;
    spec.max_voters = 3;
    start();
    const Duration gap = std::get<1>(GetParam()) ? 0ms : 100ms;
    for (Robot& robot : robots) {
        stop(robot);
        cluster.run_for(gap);
    }
    for (Robot& robot : robots) EXPECT_TRUE(stops_within(robot, 2100ms));
}

TEST_P(PlannedStop, SoleVoterOfAPairWaitsForItsStandby) {
    spec.size = 2;
    spec.pair = true;
    start();
    Robot& alone = stopping();
    cluster.stop(*robots[&alone == &robots.front() ? 1 : 0].host);
    cluster.run_for(7s);
    Robot& standby = add();
    ASSERT_TRUE(cluster.run_until([&] { return alone.group->size() == 2; }));
    cluster.pause(*standby.host);
    stop(alone);
    cluster.run_for(3s);
    ASSERT_FALSE(alone.stopped);
    cluster.resume(*standby.host);
    EXPECT_TRUE(stops_within(alone, 10s));
    EXPECT_TRUE(cluster.run_until([&] { return standby.group->am_leader(); }, 10s));
}

}  // namespace
}  // namespace quorate::testing
