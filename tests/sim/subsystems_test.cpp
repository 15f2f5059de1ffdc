// Tests that a loop iteration runs only the subsystems that have work.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

struct CommittingGroup : StartedWorld {
    explicit CommittingGroup(bool durable) : StartedWorld(group_of(3, durable), 1, 5s) {}
};

TEST(Subsystems, OnlyTheLogRunsInMostIterationsOfAGroupThatCommits) {
    for (const bool durable : {false, true}) {
        CommittingGroup group(durable);
        World& world = group.world();
        std::size_t turns = 0;
        std::map<std::string, std::size_t> runs;
        world.on_turned = [&](Process& process) {
            ++turns;
            for (const std::string& name : process.loop->active_subsystems()) ++runs[name];
        };
        const raft::Index before = world.process(0)->applied();
        for (Node message = 0; message < 1000; ++message) {
            world.submit(*world.process(message % 3), io::SendOrdered{0, Payload("trip")});
            world.run_for(500us);
        }
        EXPECT_TRUE(
            world.run_until(4s, [&] { return world.process(0)->applied() >= before + 1000; }));
        EXPECT_GE(runs["log"], 1000u);
        runs.erase("log");
        for (const auto& [name, count] : runs) EXPECT_LT(count, turns / 10) << name;
    }
}

}  // namespace
}  // namespace quorate::sim
