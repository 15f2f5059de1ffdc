// Tests that the simulator reports a violation of a class's check_invariants().
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

struct ClassInvariants : ::testing::Test, SmallWorld {
    ClassInvariants() : SmallWorld(group_of(1)) {}
};

TEST_F(ClassInvariants, NextLoopIterationReportsTheClassAndTheInvariant) {
    world_.start(0);
    run_for(2s);
    const Process& process = *world_.process(0);
    // Take a committed entry from Raft without applying it.
    auto& raft = const_cast<raft::Raft&>(*process.loop->raft());
    const base::Moment now = process.clock.now();
    ASSERT_TRUE(raft.propose(now, Payload(std::string("lost")), raft::EntryKind::application));
    raft.persisted(now, raft.take_output(now, {}).last_persisting);
    ASSERT_EQ(raft.take_output(now, {}).committed.size(), 1U);
    EXPECT_DEATH(run_for(1s), "RaftDriver: Raft's output is applied");
}

}  // namespace
}  // namespace quorate::sim
