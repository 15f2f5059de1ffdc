// Runs one load with and without UDP on links that are narrow, throttled, uneven or faulty.
#include <gtest/gtest.h>

#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/small_world.h"
#include "tests/sim/world/tcp_comparison.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

void compare_seeds(const Profile& profile, std::uint64_t seeds) {
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        const LinkPerformance udp = measure_links(profile, seed, true, Story(false));
        const LinkPerformance tcp = measure_links(profile, seed, false, Story(false));
        EXPECT_EQ(find_shortfall(udp, tcp, profile.links.bits_per_second > 0), std::nullopt)
            << "seed " << seed;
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

TEST(BlockedUdp, TheLeaderSurvivesItsFirstBulkMessages) {
    Profile profile;
    profile.machines = profile.spec.size = 5;
    profile.lans = 1;
    profile.weather.passes_datagrams = false;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        StartedWorld started(profile, seed, 3s);
        World& world = started.world();
        Process& leader = *world.process(world.leader().value());
        const LinkModel links(world.network(), {.bits_per_second = 100'000'000, .queue = 10ms},
                              seed);
        int delivered = 0;
        world.on_event = [&](Process& each, const Event& event) {
            delivered += each.node != leader.node && std::holds_alternative<Message>(event);
        };
        for (std::uint64_t number = 1; number <= 10; ++number) {
            const Payload message(compose_message('g', leader.life, number, 1 << 20));
            world.submit(leader, io::SendToGroup{0, message});
        }
        EXPECT_FALSE(world.run_until(3s, [&] { return !leader.holds_lease(); })) << "seed " << seed;
        EXPECT_EQ(delivered, 4 * 10) << "seed " << seed;
    }
}

/// Cuts the only LAN for `outage`, and expects a leader with a lease within 15 s of its repair.
void expect_recovery(std::uint32_t members, const LinkConditions& conditions, Nanos outage) {
    Profile profile;
    profile.machines = profile.spec.size = members;
    profile.lans = 1;
    profile.weather.delay_min = 1ms;
    profile.weather.delay_max = 2ms;
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        StartedWorld started(profile, seed, 3s);
        World& world = started.world();
        const LinkModel links(world.network(), conditions, seed);
        world.run_for(1s);
        world.network().cut_lan(0);
        world.run_for(outage);
        world.network().mend_lan(0);
        const auto has_lease = [&] {
            const auto leader = world.leader();
            return leader && world.process(*leader)->holds_lease();
        };
        EXPECT_TRUE(world.run_until(15s, has_lease)) << "seed " << seed;
    }
}

TEST(SharedPolicer, TwelveMembersRecoverFromAnOutage) {
    // TCP alone needs 5 s.
    expect_recovery(12, {.bits_per_second = 7'680'000, .shared = true, .reorders = true}, 1500ms);
}

// A policer can stall a link until TCP's timeout, and do so again and again.
TEST(StallingLink, DoesNotKeepASurvivorAndARestartedMemberFromFounding) {
    Profile profile;
    profile.machines = profile.anchors = 3;
    profile.lans = 1;
    StartedWorld started(profile, 1, 3s);
    World& world = started.world();
    world.power_off(0);
    world.kill(1);
    world.start(1);
    const Nanos deadline = world.scheduler().now() + profile.spec.refound_after.value() + 5s;
    do {
        world.network().cut_lan(0);
        world.run_for(700ms);
        world.network().mend_lan(0);
        world.run_for(800ms);
    } while (!world.leader() && world.scheduler().now() < deadline);
    EXPECT_TRUE(world.leader()) << world.describe();
}

TEST(SharedPolicer, ABareMajorityWithRtTimingFoundsTheGroupAgain) {
    Profile profile;
    profile.machines = profile.anchors = profile.spec.size = 9;
    profile.lans = 2;
    profile.spec.timing = Timing::rt();
    profile.spec.refound_after = 1s;
    profile.weather.delay_min = 20us;
    profile.weather.delay_max = 120us;
    constexpr Node majority = 5;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        StartedWorld started(profile, seed, 300ms);
        World& world = started.world();
        const LinkModel links(world.network(),
                              {.bits_per_second = 64'000'000, .shared = true, .reorders = true},
                              seed);
        for (Node inside = 0; inside < majority; ++inside) {
            for (Node outside = majority; outside < world.machines(); ++outside) {
                world.network().cut(inside, outside);
                world.network().cut(outside, inside);
            }
        }
        world.power_off(majority - 1);
        world.start(majority - 1);
        world.run_for(200ms);
        const auto is_led = [&] { return world.leader().value_or(majority) < majority; };
        EXPECT_TRUE(world.run_until(6s, is_led)) << "seed " << seed;
    }
}

TEST(SharedQueue, FourteenMembersRecoverFromAnOutage) {
    expect_recovery(14, {.bits_per_second = 9'000'000, .shared = true, .queue = 500ms}, 2s);
}

TEST(SharedQueue, ALongOutageDoesNotProlongTheRecovery) {
    expect_recovery(7, {.bits_per_second = 4'500'000, .shared = true, .queue = 500ms}, 60s);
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

// TCP's window collapses on the lossy LAN within a few seconds, so the connection must move before
// then. That depends on when the first datagrams are lost, so it is judged as a rate.
TEST(LongLossyLan, CommitsUsuallyTakeTwoRoundTripsIfTheOtherLanIsLossless) {
    Profile profile;
    profile.lans = 2;
    profile.spec.timing = Timing::wan();
    profile.weather.delay_min = profile.weather.delay_max = 100ms;
    for (const std::uint64_t bits_per_second : {0, 16'000'000}) {
        profile.links = {.bits_per_second = bits_per_second, .first_lan_loss_one_in = 20};
        int slow_runs = 0;
        for (std::uint64_t seed = 1; seed <= 20; ++seed)
            slow_runs += measure_links(profile, seed, true, Story(false)).commit_p90 >= 500ms;
        EXPECT_LE(slow_runs, 2) << bits_per_second << " bit/s";
    }
}

/// Runs two members for two minutes on two LANs with a round trip of 40 ms, on which `drops`
/// selects the lost packets. The leader commits 4 kB every 100 ms. Returns how often the leader
/// dials the follower.
int count_dials(std::uint64_t seed, const std::function<bool(const Packet&)>& drops) {
    Profile profile;
    profile.machines = profile.spec.size = 2;
    profile.lans = 2;
    profile.spec.timing = Timing::wan();
    profile.weather.delay_min = profile.weather.delay_max = 20ms;
    StartedWorld started(profile, seed, 10s);
    World& world = started.world();
    const Node leader = world.leader().value();
    int greetings = 0;
    world.network().route = [&](const Packet& packet) -> std::optional<Nanos> {
        if (drops(packet)) return std::nullopt;
        // A simulated handshake sends two segments of one byte.
        if (packet.from == leader && !packet.is_datagram && packet.bytes == 1) ++greetings;
        return 20ms;
    };
    for (Nanos time{}; time < 2min; time += 100ms) {
        world.submit(*world.process(leader), io::SendOrdered{0, Payload(std::string(4000, 'x'))});
        world.run_for(100ms);
        EXPECT_TRUE(world.process(leader)->holds_lease()) << "seed " << seed;
    }
    return greetings / 2;
}

TEST(TcpPath, RarelyChangesBetweenEquallyLossyLans) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        base::Random random(seed);
        EXPECT_LE(count_dials(seed, [&](const Packet&) { return random.one_in(50); }), 4) << seed;
    }
}

TEST(TcpPath, BacksOffIfTheLosslessLanBlocksTcp) {
    base::Random random(1);
    const int dials = count_dials(1, [&](const Packet& packet) {
        return packet.lan == 0 ? random.one_in(20) : !packet.is_datagram;
    });
    EXPECT_GE(dials, 2);
    EXPECT_LE(dials, 14);
}

TEST(NoWorseThanTcp, IfOnlyUdpIsThrottled) {
    expect_no_worse_than_tcp({}, 100us, 0ms,
                             {.bits_per_second = 160'000, .shared = true, .limits_udp_only = true});
}

TEST(NoWorseThanTcp, IfUdpIsShapedOnBothOfTwoLans) {
    Profile profile;
    profile.lans = 2;
    profile.spec.size = 2;
    profile.weather.delay_min = 50us;
    profile.weather.delay_max = 200us;
    profile.links = {.bits_per_second = 320'000, .limits_udp_only = true, .queue = 500ms};
    compare_seeds(profile, 5);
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
