// A group forms on every link on which a formed group works.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

struct ColdStart : SmallWorld {
    using SmallWorld::group_of;
    ColdStart(const Profile& profile, std::uint64_t seed) : SmallWorld(profile, seed) {}

    /// Starts only `node`, and returns its endpoint, which is the same in every such world.
    std::string endpoint_of(Node node) {
        world_.start(node);
        return world_.processes().front()->endpoint;
    }

    bool forms_within(Nanos time) {
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        return world_.run_until(
            time, [&] { return std::ranges::any_of(world_.processes(), &Process::holds_lease); });
    }
};

TEST(LongLinks, AGroupFormsWithinTenRoundTripsAndOneElectionTimeout) {
    for (const Nanos heartbeat : {50ms, 100ms}) {
        for (const Nanos round_trip : {120ms, 160ms, 200ms, 400ms}) {
            for (const Node size : {3, 7, 15}) {
                Profile profile = ColdStart::group_of(size);
                profile.spec.timing = Timing::wan();
                profile.spec.timing.heartbeat = heartbeat;
                profile.weather.delay_min = profile.weather.delay_max = round_trip / 2;
                EXPECT_TRUE(ColdStart(profile, size)
                                .forms_within(10 * round_trip + profile.spec.timing.election_max))
                    << size << " members, round trip " << round_trip / 1ms << " ms, heartbeat "
                    << heartbeat / 1ms << " ms";
            }
        }
    }
}

void expect_forming_over_packets(const Timing& timing, Nanos round_trip, Node size) {
    Profile profile = ColdStart::group_of(size);
    profile.spec.timing = timing;
    profile.lans = 1;
    profile.weather.delay_min = profile.weather.delay_max = round_trip / 2;
    for (const bool has_beacon : {false, true}) {
        profile.beacon = has_beacon;
        EXPECT_TRUE(ColdStart(profile, size).forms_within(10 * round_trip + timing.election_max))
            << size << " members, round trip " << round_trip / 1us << " us, beacon " << has_beacon;
    }
}

// Here each connection costs three round trips. Without the beacon, the members know only one seed.
TEST(LongLinks, AGroupFormsInTimeOverTcpWithEveryTiming) {
    for (const Timing& timing : {Timing::rt(), Timing::lan(), Timing::wan(), Timing::riaps()}) {
        for (const int divisor : {50, 20, 10, 5}) {
            for (const Node size : {3, 7, 16, 25})
                expect_forming_over_packets(timing, timing.election_min / divisor, size);
        }
    }
    expect_forming_over_packets(Timing::riaps(), 300ms, 70);
}

TEST(LongLinks, AGroupFormsInTimeIfItsOnlySeedIsAnObserver) {
    constexpr Nanos round_trip = 300ms;
    for (const Node size : {3, 7, 25}) {
        for (std::uint64_t seed = 1; seed <= 5; ++seed) {
            Profile profile = ColdStart::group_of(size);
            profile.spec.timing = Timing::riaps();
            profile.lans = profile.observers = 1;
            profile.machines = size + 1;
            profile.weather.delay_min = profile.weather.delay_max = round_trip / 2;
            profile.beacon = false;
            profile.anchors = 0;
            profile.member.seeds = {ColdStart(profile, seed).endpoint_of(size)};
            EXPECT_TRUE(ColdStart(profile, seed)
                            .forms_within(10 * round_trip + profile.spec.timing.election_max))
                << size << " members, seed " << seed;
        }
    }
}

}  // namespace
}  // namespace quorate::sim
