// Tests that the packet-level network simulation behaves like real networks.
#include <cmath>

#include "tests/kit/plant.h"
#include "tests/kit/three_hosts.h"
#include "tests/runs.h"

namespace quorate::testing {
namespace {

/// The percentage of time during which a leader held a lease, as measured with real processes
/// (tests/kit/README.md).
struct MeasuredLease {
    PlantOptions options;
    std::uint32_t lose_one_in;
    double percent;
    double deviation;  ///< the standard deviation between runs of 30 s
};

void expect_prediction_without_datagrams(MeasuredLease real, std::uint64_t runs) {
    real.options.datagrams = false;
    double sum = 0;
    for (real.options.seed = 1; real.options.seed <= runs; ++real.options.seed) {
        Plant plant(real.options);
        plant.lose_one_in(real.lose_one_in);
        plant.cluster.run_for(30s);
        sum += plant.seen.lease_percent();
    }
    // The tolerance is five percentage points for the simulation's inaccuracy, plus two standard
    // errors for the small sample.
    const auto count = static_cast<double>(runs);
    EXPECT_NEAR(sum / count, real.percent, 5 + 2 * real.deviation / std::sqrt(count));
}

TEST(KitNetworks, LeaseAvailabilityOfAnIdleTcpOnlyGroupMatchesRealMeasurements) {
    const PlantOptions lan{.busy = false};
    const PlantOptions rt{.timing = Timing::rt(), .busy = false};
    expect_prediction_without_datagrams({lan, 100, 100, 0}, 1);
    expect_prediction_without_datagrams({lan, 20, 100, 0}, 1);
    expect_prediction_without_datagrams({lan, 5, 43.4, 9}, 8);
    expect_prediction_without_datagrams({rt, 100, 99.9, 0}, 1);
    expect_prediction_without_datagrams({rt, 20, 94.4, 0}, 1);
    expect_prediction_without_datagrams({rt, 5, 0.6, 0}, 1);
}

TEST(KitNetworks, LeaseAvailabilityOfABusyTcpOnlyGroupMatchesRealMeasurements) {
    const Timing rt = Timing::rt();
    for (const MeasuredLease& real : {MeasuredLease{{}, 20, 89.8, 2},
                                      {{.one_down = true}, 20, 61.7, 3.5},
                                      {{.timing = rt}, 20, 61.3, 3.5},
                                      {{.timing = rt, .one_down = true}, 20, 28.3, 3}}) {
        expect_prediction_without_datagrams(real, 1);
    }
}

Plant::Observed observe_loss(const PlantOptions& options, std::uint32_t one_in) {
    Plant plant(options);
    plant.lose_one_in(one_in);
    plant.cluster.run_for(static_cast<int>(tests::runs(10)) * 1s);
    EXPECT_EQ(plant.seen.evictions, 0);
    return plant.seen;
}

TEST(KitNetworks, LeaseHoldsAndAllRequestsSucceedAtFivePercentPacketLoss) {
    const Plant::Observed seen = observe_loss({}, 20);
    EXPECT_EQ(seen.lease_percent(), 100);
    EXPECT_EQ(seen.failures, 0);
    EXPECT_LE(percentile_ms(seen.commit_times, 99), 20);
    EXPECT_LE(percentile_ms(seen.mirror_ages, 99), 5);
    EXPECT_GE(observe_loss({.timing = Timing::rt(), .one_down = true}, 20).lease_percent(), 99.9);
}

TEST(KitNetworks, AllRequestsSucceedAtTwentyPercentPacketLoss) {
    const Plant::Observed seen = observe_loss({}, 5);
    EXPECT_GE(seen.lease_percent(), 99.9);
    EXPECT_EQ(seen.failures, 0);
    EXPECT_LE(percentile_ms(seen.commit_times, 99), 150);
    EXPECT_GE(observe_loss({.timing = Timing::rt(), .busy = false}, 5).lease_percent(), 99);
}

TEST(KitNetworks, LeaderKeepsItsLeaseThroughShortNetworkOutages) {
    Plant plant({});
    for (const Duration time : {30ms, 80ms, 30ms, 80ms, 30ms, 80ms}) {
        plant.black_out(time);
        const Duration restored = plant.cluster.now();
        ASSERT_TRUE(plant.member(1).await(plant.member(1).send_ordered("resumed")));
        EXPECT_LE(plant.cluster.now() - restored, 15ms);
        plant.cluster.run_for(317ms);
    }
    EXPECT_EQ(plant.seen.lease_percent(), 100);
    EXPECT_EQ(plant.seen.failures, 0);
}

TEST(KitNetworks, LeaderKeepsItsLeaseThroughAShortOutageAfterADelaySpike) {
    for (Duration phase = 0ms; phase < 50ms; phase += 2ms) {
        Plant plant({.busy = false, .one_down = true});
        // The links count as slow after the spike, so frames take TCP first.
        plant.cluster.set_network({5ms, 5ms});
        plant.cluster.run_for(500ms);
        plant.lose_one_in(0);
        plant.cluster.run_for(1s + phase);
        plant.cluster.cut_network(0);
        plant.cluster.run_for(75ms);
        // The follower's next heartbeat response queues behind this lost frame.
        ASSERT_TRUE(plant.member(1).send_ordered("lost"));
        plant.black_out(5ms);
        plant.cluster.run_for(300ms);
        EXPECT_EQ(plant.seen.lease_percent(), 100) << "phase " << phase / 1ms;
    }
}

TEST(KitNetworks, LeaseReturnsSoonAfterALongBlackoutOnlyWithDatagrams) {
    for (const bool datagrams : {true, false}) {
        Plant plant({.datagrams = datagrams});
        const auto has_lease = [&] { return plant.cluster.leader() != nullptr; };
        plant.black_out(1s);
        EXPECT_FALSE(has_lease());
        EXPECT_EQ(plant.cluster.run_until(has_lease, 60ms), datagrams);
        EXPECT_TRUE(plant.cluster.run_until(has_lease, 2s));
    }
}

TEST(KitNetworks, GroupToleratesTheFailureOfEitherRedundantNetwork) {
    Plant plant({.networks = 2});
    for (const std::size_t network : {0U, 1U, 0U}) {
        plant.cluster.cut_network(network);
        plant.cluster.run_for(1s);
        // A long message needs a TCP connection on the remaining network.
        EXPECT_TRUE(plant.member(1).await(plant.member(1).send_ordered(std::string(50'000, 'x'))));
        plant.cluster.heal();
        plant.cluster.run_for(1s);
    }
    EXPECT_EQ(plant.seen.lease_percent(), 100);
    EXPECT_EQ(plant.seen.failures + plant.seen.evictions, 0);
    EXPECT_LE(percentile_ms(plant.seen.commit_times, 100), 20);
}

TEST(KitNetworks, MetricsShowAFailedNetworkAndBlockedUdp) {
    Plant plant({.busy = false, .networks = 2});
    const auto count = [&](PathState state) {
        plant.cluster.run_for(5s);
        return std::ranges::count(plant.member(1).metrics().paths, state, &PathStatus::state);
    };
    plant.cluster.cut_network(1);
    EXPECT_EQ(count(PathState::down), 2);
    plant.cluster.heal();
    EXPECT_EQ(count(PathState::up), 4);
    plant.cluster.set_network({.datagrams = false});
    EXPECT_EQ(count(PathState::tcp_only), 2);
    EXPECT_EQ(plant.seen.lease_percent(), 100);
}

TEST(KitNetworks, RunWithRandomFaultsIsDeterministicIfThePrimaryNetworkStartsDown) {
    const auto run = [] {
        Cluster cluster{{.seed = 3, .networks = 2}};
        cluster.cut_network(0);
        for (int i = 0; i < 3; ++i)
            cluster.add({}, [](Coordinator& host) { (void)host.join_group("feeder", "A"); });
        cluster.run_until_leader();
        cluster.heal();
        cluster.run_with_faults(30s, [] { return true; });
        cluster.stop(cluster.run_until_leader());
        cluster.run_until_leader();
        return cluster.timeline();
    };
    EXPECT_EQ(run(), run());
}

TEST(KitNetworks, RejectInvalidOptions) {
    Cluster cluster{{.seed = 1}};
    EXPECT_TRUE(contains(failure_of([&] { cluster.cut_network(0); }), "networks, which is 0"));
    EXPECT_TRUE(
        contains(failure_of([&] { cluster.set_network({.datagrams = false}); }), "networks to 1"));
    EXPECT_TRUE(contains(failure_of([] { Cluster({.seed = 1, .networks = 5}); }), "at most 4"));
}

}  // namespace
}  // namespace quorate::testing
