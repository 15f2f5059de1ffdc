// What the log reports at its default level, and that a healthy group reports nothing.
#include "table_group.h"

namespace quorate::testing {
namespace {

struct LoggedGroup : TableGroup {
    explicit LoggedGroup(std::uint32_t size, std::uint64_t seed = 1, bool keeps_state = true)
        : TableGroup(size, {.seed = seed}) {
        adjust = [this, keeps_state](CoordinatorOptions& options) {
            options.log.sink = [this](const LogLine& line) { log += line.text + '\n'; };
            if (!keeps_state) options.keep_state_on_reset = false;
        };
    }
    void write_limit() {
        cluster.run_until_leader();
        ASSERT_TRUE(group(0).await(group(0).registry().create("/limit", "253")));
        cluster.run_for(1s);
    }
    void crash_and_restart_majority() {
        for (const std::size_t i : {1, 2}) cluster.crash(host(i));
        cluster.run_for(1s);
        for (const std::size_t i : {1, 2}) start(i);
        cluster.run_for(5s);
        cluster.run_until_leader();
    }
    std::string log;
};

void live_healthily(LoggedGroup& plant, Duration pause) {
    for (std::size_t i = 0; i < plant.spec.size; ++i) {
        plant.start(i);
        plant.cluster.run_for(pause);
    }
    plant.write_limit();
    for (std::size_t i = 0; i < plant.spec.size; ++i) {
        plant.cluster.elect(plant.host(pause > 0s ? i : 0));
        plant.group(i).send("reading");
        plant.stop(i);
        plant.cluster.run_for(pause);
        plant.start(i);
        plant.cluster.run_for(10s);
    }
    for (std::size_t i = 0; i < plant.spec.size; ++i) {
        plant.stop(i);
        plant.cluster.run_for(pause);
    }
}

TEST(Warnings, AHealthyGroupLogsNone) {
    std::uint64_t seed = 0;
    for (const Timing& timing : {Timing{}, *find_timing("wan")}) {
        for (const std::uint32_t size : {1, 2, 3, 5}) {
            for (const bool durable : {false, true}) {
                for (const Duration pause : {0s, 12s}) {
                    LoggedGroup plant(size, ++seed);
                    plant.spec.timing = timing;
                    plant.spec.durable = durable;
                    plant.spec.pair = size == 2 && pause > 0s;
                    live_healthily(plant, pause);
                    EXPECT_EQ(plant.log, "") << "size " << size << ", seed " << seed;
                }
            }
        }
    }
}

TEST(Warnings, TheSurvivorOfACrashedMajorityKeepsTheStateAndReportsTheRisk) {
    LoggedGroup plant(3);
    plant.start_all();
    plant.write_limit();
    bool carries_state = false;
    plant.group(0).on_group_reset([&](const GroupReset& e) { carries_state = e.carries_state; });
    plant.crash_and_restart_majority();
    for (std::size_t i = 0; i < 3; ++i) EXPECT_TRUE(plant.group(i).registry().find("/limit"));
    EXPECT_TRUE(carries_state);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "recent writes may be missing", plant.log);
}

TEST(Warnings, ASurvivorThatDiscardsTheStateReportsIt) {
    LoggedGroup plant(3, 1, false);
    plant.start_all();
    plant.write_limit();
    plant.crash_and_restart_majority();
    EXPECT_FALSE(plant.group(0).registry().find("/limit"));
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "discards its state", plant.log);
}

TEST(Warnings, AnEvictedMemberReportsThatItsPlaceIsTaken) {
    LoggedGroup plant(3);
    plant.start_all();
    plant.cluster.elect(plant.host(0));
    plant.cluster.pause(plant.host(2));
    plant.cluster.run_for(3s);
    plant.start(3);
    plant.cluster.run_for(3s);
    plant.cluster.resume(plant.host(2));
    plant.cluster.run_for(5s);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "group_full", plant.log);
}

TEST(Warnings, ARefusalAppearsInTheTimelineOfTheTestKit) {
    Room room(3);
    room.add({.size = 3});
    room.cluster.run_for(3s);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "warning: refused", room.cluster.timeline());
}

}  // namespace
}  // namespace quorate::testing
