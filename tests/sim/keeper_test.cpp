// Tests that Keeper, a simulated component with a lock and an ephemeral presence node, detects
// duplicate and missing registry nodes.
#include "tests/sim/world/keeper.h"

#include <gtest/gtest.h>

#include "registry/registry.h"
#include "tests/sim/rules/locks_held.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

constexpr std::uint64_t own_session = 7;

class KeeperTest : public testing::Test, protected SmallWorld {
protected:
    KeeperTest() : SmallWorld(group_of(1)) { world_.start(0); }
    Process& process() { return *world_.process(0); }
    void show(const std::string& path, std::uint64_t whose) {
        const registry::Part part = registry::Create{
            .path = path, .lifetime = registry::Lifetime::lock, .make_parents = true};
        registry_.apply({.session = whose, .at = ++at_}, std::span(&part, 1));
        process().mailbox.publish_session(own_session, base::never, base::never);
        process().mailbox.publish_registry(registry_.tree());
    }

    registry::Registry registry_;
    std::uint64_t at_ = 0;
};

TEST_F(KeeperTest, detects_two_nodes_of_its_session_in_the_lock_queue) {
    Keeper keeper(world_, process());
    const std::string queue = LocksHeld::queue;
    show(queue + "/one", own_session);
    show(queue + "/other", own_session + 1);
    EXPECT_NO_THROW(keeper.follow());
    show(queue + "/two", own_session);
    EXPECT_THROW(keeper.follow(), RuleBroken);
}

TEST_F(KeeperTest, reports_that_its_ephemeral_presence_node_is_missing) {
    Keeper keeper(world_, process());
    EXPECT_EQ(keeper.what_is_missing(), "its presence is not there");
}

}  // namespace
}  // namespace quorate::sim
