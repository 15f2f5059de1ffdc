// Tests a split between a group and a stray group of one.
#include <gtest/gtest.h>

#include <bitset>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// Nodes 0 to 2 form a durable group. Node 3 is a group of one with a wrong date.
struct TrioAndStray : SmallWorld {
    explicit TrioAndStray(Nanos clock_error) : SmallWorld(calm_trio()) {
        world_.dismiss_referee();
        world_.add_machine();
        world_.configure = [](Node node, group::LoopOptions& options) {
            options.member.role = Role::member;
            if (node == 3) options.spec.size = 1;
        };
        world_.clock(3).step_realtime(clock_error);
        for (Node node = 0; node < 3; ++node) {
            world_.network().cut(node, 3);
            world_.network().cut(3, node);
        }
        for (Node node = 0; node < 4; ++node) world_.start(node);
        run_for(2s);
        for (const Node node : {0U, 3U}) {
            io::SendTransaction change;
            change.parts.emplace_back(registry::Create{.path = "/data"});
            world_.submit(*world_.process(node), std::move(change));
        }
        run_for(1s);
    }
    static Profile calm_trio() {
        Profile profile = group_of(3, true);
        profile.disks_stall = false;
        return profile;
    }
    World& world() { return world_; }
    /// Connects the groups, and returns which members keep running.
    std::bitset<4> meet() {
        world_.network().mend_all();
        run_for(15s);
        std::bitset<4> runs;
        for (Node node = 0; node < 4; ++node) runs[node] = world_.runs(node);
        return runs;
    }
};

TEST(StrayGroup, TheLargerGroupSurvivesAlthoughItsDateIsLater) {
    EXPECT_EQ(TrioAndStray(-1h).meet(), 0b0111U);
}

TEST(StrayGroup, TheSurvivorCommitsAHigherEpochBeforeTheLoserStops) {
    TrioAndStray split(1h);
    World& world = split.world();
    const std::uint64_t losers_epoch = world.process(3)->mailbox.status().epoch;
    ASSERT_LT(world.process(0)->mailbox.status().epoch, losers_epoch);
    std::uint64_t survivors_epoch = 0;
    world.on_event = [&](Process&, const Event& event) {
        if (!std::holds_alternative<Refused>(event)) return;
        for (Node node = 0; node < 3; ++node)
            survivors_epoch =
                std::max(survivors_epoch, world.process(node)->mailbox.status().epoch);
    };
    EXPECT_EQ(split.meet(), 0b0111U);
    EXPECT_GT(survivors_epoch, losers_epoch);
}

}  // namespace
}  // namespace quorate::sim
