// An old image of a pair's sole voter runs on a bench, and is then connected to the plant.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

TEST(PairCopy, YieldsToTheMemberThatHasLedForLongerHoweverOftenItWasStarted) {
    Profile profile;
    profile.spec.size = profile.machines = 2;
    profile.spec.durable = profile.spec.pair = true;
    profile.disks_stall = false;
    StartedWorld started(profile, 1, 5s);
    World& world = started.world();
    const auto stop = [&](Node node) {
        world.submit(*world.process(node), io::LeaveGroup{0, true});
        ASSERT_TRUE(world.run_until(5s, [&] { return world.process(node) == nullptr; }));
    };
    const auto boot = [&](Node node) {
        world.start(node);
        ASSERT_TRUE(world.run_until(5s, [&] { return world.process(node)->holds_lease(); }));
    };
    constexpr Node plant = 0;
    constexpr Node bench = 1;
    stop(bench);
    stop(plant);
    world.replace_disk(bench, world.disk_image(plant));
    world.network().cut(plant, bench);
    world.network().cut(bench, plant);
    boot(plant);
    world.run_for(10s);
    for (int start = 0; start < 3; ++start) {
        if (start > 0) stop(bench);
        boot(bench);
    }
    world.network().mend(plant, bench);
    world.network().mend(bench, plant);
    ASSERT_TRUE(world.run_until(30s, [&] { return !world.runs(plant) || !world.runs(bench); }));
    ASSERT_TRUE(world.runs(plant));
    EXPECT_TRUE(world.process(plant)->holds_lease());
}

}  // namespace
}  // namespace quorate::sim
