// Runs one load with and without UDP on links that are narrow, throttled, uneven or faulty.
#include <gtest/gtest.h>

#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/tcp_comparison.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

void compare_seeds(const Profile& profile, std::uint64_t seeds) {
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        try {
            expect_no_worse(measure_links(profile, seed, true, Story(false)),
                            measure_links(profile, seed, false, Story(false)),
                            profile.links.bits_per_second > 0);
        } catch (const RuleBroken& violation) {
            ADD_FAILURE() << "seed " << seed << ": " << violation.rule << ": " << violation.details;
        }
    }
}

void expect_no_worse_than_tcp(const Timing& timing, Nanos delay, Nanos jitter,
                              const LinkConditions& links) {
    Profile profile;
    profile.lans = 1;
    profile.spec.timing = timing;
    profile.weather.delay_min = delay - jitter;
    profile.weather.delay_max = delay + jitter;
    profile.links = links;
    compare_seeds(profile, 3);
}

TEST(NoWorseThanTcp, OnANarrowLinkWithADeepQueue) {
    expect_no_worse_than_tcp(Timing::wan(), 20ms, 0ms,
                             {.bits_per_second = 160'000, .queue = 500ms});
}

TEST(NoWorseThanTcp, IfTheLeadersLongPacketsVanish) {
    expect_no_worse_than_tcp(Timing::wan(), 50ms, 0ms, {.mtu_hole = 0});
}

TEST(NoWorseThanTcp, BehindAPolicer) {
    expect_no_worse_than_tcp(Timing::wan(), 1ms, 0ms, {.bits_per_second = 160'000});
}

TEST(NoWorseThanTcp, TwelveMembersKeepCommittingBehindASharedPolicer) {
    Profile profile;
    profile.lans = 1;
    profile.spec.size = 12;
    profile.weather.delay_min = 3ms;
    profile.weather.delay_max = 9ms;
    profile.links = {.bits_per_second = 7'680'000, .shared = true};
    // TCP alone also fails one of the 150 requests in some runs.
    for (std::uint64_t seed = 1; seed <= 3; ++seed)
        EXPECT_LE(measure_links(profile, seed, true, Story(false)).failed, 1U) << "seed " << seed;
}

TEST(SharedPolicer, TwelveMembersRecoverFromAnOutage) {
    Profile profile;
    profile.machines = profile.spec.size = 12;
    profile.lans = 1;
    profile.weather.delay_min = 1ms;
    profile.weather.delay_max = 2ms;
    const Story story(false);
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        Counters counters;
        World world(profile, seed, story, counters);
        world.dismiss_referee();
        for (Node node = 0; node < world.machines(); ++node) world.start(node);
        world.run_for(3s);
        const LinkModel links(world.network(),
                              {.bits_per_second = 7'680'000, .shared = true, .reorders = true},
                              seed);
        world.run_for(1s);
        world.network().cut_lan(0);
        world.run_for(1500ms);
        world.network().mend_lan(0);
        const auto has_lease = [&] {
            const auto leader = world.leader();
            return leader && world.process(*leader)->holds_lease();
        };
        EXPECT_TRUE(world.run_until(15s, has_lease)) << "seed " << seed;  // TCP alone needs 5 s
    }
}

TEST(NoWorseThanTcp, FifteenMembersWithWanTimingShareAPolicedLan) {
    Profile profile;
    profile.lans = 1;
    profile.spec.size = 15;
    profile.spec.timing = Timing::wan();
    profile.weather.delay_min = profile.weather.delay_max = 100us;
    profile.links = {.bits_per_second = 32'000'000, .shared = true};
    compare_seeds(profile, 1);
}

TEST(NoWorseThanTcp, WhileTcpLeavesALongLossyPath) {
    Profile profile;
    profile.lans = 2;
    profile.spec.timing = Timing::wan();
    profile.weather.delay_min = profile.weather.delay_max = 55ms;
    profile.links = {.first_lan_loss_one_in = 20};
    compare_seeds(profile, 20);
}

TEST(NoWorseThanTcp, IfOnlyUdpIsThrottled) {
    expect_no_worse_than_tcp({}, 100us, 0ms,
                             {.bits_per_second = 160'000, .shared = true, .limits_udp_only = true});
}

TEST(NoWorseThanTcp, IfAPolicerDropsOnlyTheBurstsOfUdp) {
    Profile profile;
    profile.lans = 1;
    profile.spec.size = 8;
    profile.weather.delay_min = profile.weather.delay_max = 100us;
    profile.links = {.bits_per_second = 5'000'000, .shared = true, .limits_udp_only = true};
    for (const Timing& timing : {Timing{}, Timing::wan()}) {
        profile.spec.timing = timing;
        compare_seeds(profile, 1);
    }
}

TEST(NoWorseThanTcp, IfDatagramsOverflowAShortQueueForUdp) {
    Profile profile;
    profile.lans = 1;
    profile.spec.size = 25;
    profile.weather.delay_min = profile.weather.delay_max = 7ms;
    profile.links = {.bits_per_second = 16'000'000,
                     .shared = true,
                     .limits_udp_only = true,
                     .queue = 20ms,
                     .reorders = true,
                     .route_changes = true};
    compare_seeds(profile, 1);
}

TEST(NoWorseThanTcp, WithJitter) {
    expect_no_worse_than_tcp(Timing::wan(), 40ms, 20ms, {});
}

TEST(NoWorseThanTcp, WithReordering) {
    expect_no_worse_than_tcp(Timing::wan(), 80ms, 20ms, {.reorders = true});
}

TEST(NoWorseThanTcp, WithChangingRoutes) {
    expect_no_worse_than_tcp(Timing::wan(), 80ms, 0ms, {.route_changes = true});
}

}  // namespace
}  // namespace quorate::sim
