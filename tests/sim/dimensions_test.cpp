// Tests that the dimensions draw their ranges, and that their models and checkers work.
#include <gtest/gtest.h>

#include "tests/sim/rules/decisions_first.h"
#include "tests/sim/small_world.h"
#include "tests/sim/violated_rule.h"
#include "tests/sim/world/liveness.h"
#include "tests/sim/world/tcp_comparison.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

TEST(Dimensions, ParsesListsAndRejectsUnknownNames) {
    EXPECT_EQ(parse_dimensions("disks,size")->describe(), "size,disks");
    EXPECT_FALSE(parse_dimensions("none")->any());
    EXPECT_TRUE(parse_dimensions("operator")->mistakes);
    EXPECT_EQ(parse_dimensions("all"), default_dimensions);
    for (const char* invalid : {"", "size,", "disk"}) {
        EXPECT_FALSE(parse_dimensions(invalid)) << invalid;
    }
}

TEST(Dimensions, DrawValidOptionsUpToTheirExtremes) {
    std::set<std::string> seen;
    for (std::uint64_t seed = 1; seed <= 3000; ++seed) {
        Profile profile = draw_packet_profile(seed);
        const std::string plain = profile.describe();
        draw_dimensions(profile, seed, {});
        ASSERT_EQ(profile.describe(), plain);
        draw_dimensions(profile, seed, *parse_dimensions("all"));
        ASSERT_FALSE(find_problem(profile.spec)) << profile.describe();
        if (profile.spec.size == 60) seen.insert("size");
        if (profile.weather.delay_min == 100ms) seen.insert("delay");
        if (profile.links.bits_per_second == 160'000) seen.insert("rate");
        if (profile.sync_time == 500ms) seen.insert("sync");
    }
    EXPECT_EQ(seen, (std::set<std::string>{"delay", "rate", "size", "sync"}));
}

TEST(Dimensions, AllowingRunsChangesOnlyTheSeedsThatEnableThem) {
    Dimensions others = default_dimensions;
    others.runs = false;
    std::size_t enabled = 0;
    for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
        Profile without = draw_packet_profile(seed);
        Profile with = without;
        draw_dimensions(without, seed, others);
        draw_dimensions(with, seed, default_dimensions);
        draw_run_limits(with, seed);
        if (with.dimensions.runs) {
            ++enabled;
            continue;
        }
        ASSERT_EQ(with.describe(), without.describe());
        ASSERT_EQ(with.weights, without.weights);
        ASSERT_EQ(with.chaos, without.chaos);
        ASSERT_EQ(with.user_machines, without.user_machines);
    }
    EXPECT_GT(enabled, 100U);
    EXPECT_LT(enabled, 300U);
}

TEST(LinkModel, AQueueDelaysAndAPolicerDrops) {
    for (const Nanos queue : {0ms, 2000ms}) {
        Scheduler scheduler;
        Network network(scheduler, 1, 2, {});
        const LinkModel links(network, {.bits_per_second = 160'000, .queue = queue}, 1);
        std::vector<Nanos> arrivals;
        for (int i = 0; i < 20; ++i)
            network.carry({0, 1, 0, 934}, [&] { arrivals.push_back(scheduler.now()); });
        scheduler.run_until(5s);
        EXPECT_EQ(links.bytes_sent(), 20'000U);
        ASSERT_EQ(arrivals.size(), queue > 0s ? 20U : 11U);
        EXPECT_EQ(arrivals.back() / 1ms, queue > 0s ? 1000 : 0);
    }
}

TEST(TcpComparison, PassesOnALanAndDetectsEachKindOfHarm) {
    Profile profile;
    profile.lans = 1;
    const LinkPerformance tcp = measure_links(profile, 1, false, Story(false));
    const LinkPerformance udp = measure_links(profile, 1, true, Story(false));
    EXPECT_EQ(tcp.failed, 0U);
    EXPECT_LT(tcp.mirror_age_p90, 50ms);
    EXPECT_EQ(find_shortfall(udp, tcp, true), std::nullopt);
    for (const LinkPerformance& worse : {LinkPerformance{.failed = 1},
                                         {.commit_p90 = 1s},
                                         {.mirror_age_p90 = 1s},
                                         {.bytes = 3 * tcp.bytes, .commits = tcp.commits}}) {
        EXPECT_TRUE(find_shortfall(worse, tcp, true));
    }
}

TEST(TcpComparison, ABatchFailsIfMoreThanOneSeedIn200MissesIt) {
    EXPECT_FALSE(misses_tcp_too_often({}));
    EXPECT_FALSE(misses_tcp_too_often({.tcp_comparisons = 200, .tcp_misses = 1}));
    EXPECT_TRUE(misses_tcp_too_often({.tcp_comparisons = 199, .tcp_misses = 1}));
}

TEST(DecisionsFirst, OnlyUnreplicatedMessagesMayBeDroppedBesideAFlood) {
    const std::deque<Event> flood(20, MessageToMember{});
    EXPECT_NO_THROW(expect_decisions_first("n0", MessageToMember{}, flood));
    EXPECT_THROW(expect_decisions_first("n0", LeaseChanged{}, flood), RuleBroken);
}

class DurableTrio : public testing::Test, protected SmallWorld {
protected:
    DurableTrio() : SmallWorld(group_of(3, true)) {
        for (Node node = 0; node < 3; ++node) world_.start(node);
        run_for(5s);
    }
    std::string run_frozen() {
        return violated_rule([&] { Liveness(world_, workload_, faults_, 1).run(); });
    }
    Workload workload_{world_, 1};
    Faults faults_{world_, workload_, 1};
};

TEST_F(DurableTrio, LivenessRepairsAMajorityAndSeesItCommitTwice) {
    for (Node node = 0; node < 3; ++node) world_.power_off(node);
    EXPECT_EQ(run_frozen(), "none");
    EXPECT_EQ(world_.counters().liveness_checks, 2U);
    EXPECT_GE(world_.counters().elections, 3U);
}

TEST_F(DurableTrio, LivenessDetectsAMajorityThatCannotCommit) {
    for (Node node = 0; node < 3; ++node) world_.set_sync_time(node, 1h);
    EXPECT_EQ(run_frozen(), "a connected majority commits");
}

}  // namespace
}  // namespace quorate::sim
