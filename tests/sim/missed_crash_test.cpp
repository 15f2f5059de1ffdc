// Tests that a follower notices crashes although its first probes failed.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class MissedCrash : public ::testing::Test, protected SmallWorld {
protected:
    MissedCrash() : SmallWorld(group_of(3)) {}
};

TEST_F(MissedCrash, TheSurvivorResetsTheGroup) {
    for (Node node = 0; node < 3; ++node) world_.start(node);
    run_for(3s);
    ASSERT_TRUE(world_.leader());
    const Node survivor = (world_.leader().value_or(0) + 1) % 3;
    bool is_reset = false;
    world_.on_event = [&](Process&, const Event& event) {
        is_reset |= std::holds_alternative<GroupReset>(event);
    };
    for (const Node victim : {(survivor + 1) % 3, (survivor + 2) % 3}) {
        world_.kill(victim);
        world_.network().cut(survivor, victim);
    }
    run_for(3 * world_.profile().spec.timing.peer_timeout);
    ASSERT_FALSE(is_reset);
    world_.network().mend_all();
    EXPECT_TRUE(world_.run_until(5s, [&] { return is_reset; }));
}

}  // namespace
}  // namespace quorate::sim
