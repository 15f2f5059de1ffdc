// Tests splits in which some members decide as version 0.3.0 does, by the founding date.
#include <gtest/gtest.h>

#include <bitset>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// Nodes 0 to 2 form a durable group. Node 3 is a group of one with a wrong date.
struct TrioAndStray : SmallWorld {
    explicit TrioAndStray(std::bitset<4> is_old, Nanos clock_error = -1h)
        : SmallWorld(calm_trio(), is_old.to_ulong()) {
        world_.dismiss_referee();
        world_.add_machine();
        world_.configure = [is_old](Node node, group::LoopOptions& options) {
            options.has_seniority = !is_old[node];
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

TEST(MixedSplits, TheLargerGroupSurvivesIfAllMembersAreCurrent) {
    EXPECT_EQ(TrioAndStray(0).meet(), 0b0111U);
}

TEST(MixedSplits, TheSurvivorCommitsAHigherEpochBeforeTheLoserStops) {
    TrioAndStray split(0, 1h);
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

TEST(MixedSplits, ExactlyOneSideSurvivesIfAnyMemberIsOld) {
    for (unsigned long bits = 1; bits < 16; ++bits) {
        const std::bitset<4> is_old(bits);
        SCOPED_TRACE("old members: " + is_old.to_string());
        const std::bitset<4> runs = TrioAndStray(is_old).meet();
        const bool trio_has_quorum = (runs << 1).count() > 1;
        EXPECT_NE(trio_has_quorum, runs[3]);
        // A single old follower may stop before its leader hears of the stray. The remaining
        // members then decide by the current rules.
        EXPECT_TRUE(runs[3] || (is_old.count() == 1 && !is_old[3]));
    }
}

}  // namespace
}  // namespace quorate::sim
