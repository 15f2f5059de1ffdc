// Fails one of two LANs whose round trips are so long that TCP carries the frames.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

struct LanFailure {
    Timing timing;
    Nanos delay{};  ///< one way
    std::size_t lan = 0;
    std::size_t message_bytes = 0;  ///< the leader commits one every 30 ms; 0 for an idle group
};

void expect_unbroken_lease(const LanFailure& failure, std::uint64_t seed) {
    Profile profile;
    profile.machines = profile.spec.size = 3;
    profile.lans = 2;
    profile.spec.timing = failure.timing;
    profile.weather.delay_min = profile.weather.delay_max = failure.delay;
    StartedWorld started(profile, seed, 1s + 5 * failure.timing.election_max);
    World& world = started.world();
    ASSERT_TRUE(world.leader());
    Process& leader = *world.process(*world.leader());
    const Nanos fails_after = 1s + base::Random(seed).between(Nanos{}, failure.timing.heartbeat);
    world.scheduler().after(fails_after, [&] { world.network().cut_lan(failure.lan); });
    // The run outlasts the timeout of the TCP connections on the failed LAN.
    for (Nanos time{}; time < 8s; time += 1ms) {
        if (failure.message_bytes > 0 && time % 30ms == 0ms) {
            world.submit(leader,
                         io::SendOrdered{0, Payload(std::string(failure.message_bytes, 'x'))});
        }
        world.run_for(1ms);
        ASSERT_TRUE(leader.holds_lease()) << "seed " << seed << ", after " << time / 1ms << " ms";
    }
}

TEST(SlowLans, TheLeaseSurvivesTheFailureOfEither) {
    std::uint64_t seed = 0;
    for (const Timing& timing : {Timing::wan(), Timing{}, Timing::rt()}) {
        for (const Nanos delay : {Nanos(timing.election_min / 10), Nanos(1200us)}) {
            for (const std::size_t bytes : {0U, 256U, 8000U}) {
                for (const std::size_t lan : {0U, 1U})
                    expect_unbroken_lease({timing, delay, lan, bytes}, seed++);
            }
        }
    }
}

TEST(LossyLan, TheLeaseReturnsSoonAfterALongOutage) {
    Profile profile;
    profile.machines = profile.spec.size = 3;
    profile.lans = 1;
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        StartedWorld started(profile, seed, 3s);
        World& world = started.world();
        world.network().weather.loss_one_in = 5;
        world.run_for(5s);
        world.network().cut_lan(0);
        world.run_for(1800ms);
        world.network().mend_lan(0);
        const auto has_lease = [&] {
            const auto leader = world.leader();
            return leader && world.process(*leader)->holds_lease();
        };
        EXPECT_TRUE(world.run_until(3s, has_lease)) << "seed " << seed;
    }
}

TEST(LossyLan, AMinorityKeepsUsingDatagrams) {
    Profile profile;
    profile.machines = profile.spec.size = 5;
    profile.lans = 1;
    StartedWorld started(profile, 1, 3s);
    World& world = started.world();
    world.network().weather.loss_one_in = 5;
    for (Node node = 2; node < world.machines(); ++node) world.power_off(node);
    world.run_for(5s);
    const std::string peer = world.process(1)->transport->endpoint();
    EXPECT_GT(world.process(0)->transport->paths(peer)[0].round_trip, 0ns);
}

}  // namespace
}  // namespace quorate::sim
