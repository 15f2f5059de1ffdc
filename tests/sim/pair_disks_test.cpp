// Tests a durable pair whose disks are full or slow.
#include <gtest/gtest.h>

#include "standby/program_status.h"
#include "tests/sim/small_world.h"
#include "tests/sim/world/pair_faults.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class PairDisks : public testing::Test, protected SmallWorld {
protected:
    PairDisks() : SmallWorld(durable_pair()) {
        world_.on_event = [this](Process&, const Event& event) {
            const auto* done = std::get_if<RequestDone>(&event);
            if (done != nullptr && done->ok()) ++succeeded_;
        };
        for (Node node = 0; node < 2; ++node) world_.start(node);
        run_for(5s);
        leader_ = world_.leader().value();
    }

    static Profile durable_pair() {
        Profile profile = group_of(2, true);
        profile.spec.pair = true;
        profile.disks_stall = false;
        return profile;
    }
    Process& member(Node node) { return *world_.process(node); }
    bool would_fence(Node node) { return !member(node).mailbox.status().silent_peer.empty(); }

    void expect_fence_of_full_disk(Node full) {
        const Node survivor = 1 - full;
        member(full).disk->fill();
        world_.submit(member(leader_), tracked_write("blocked"));
        ASSERT_TRUE(
            world_.run_until(10s, [&] { return would_fence(survivor) || would_fence(full); }));
        ASSERT_FALSE(would_fence(full));
        world_.power_off(full);
        world_.submit(member(survivor), io::ContinueAlone{});
        ASSERT_TRUE(world_.run_until(5s, [&] { return member(survivor).holds_lease(); }));
        run_for(10s);  // The blocked write has its outcome by then.
        succeeded_ = 0;
        world_.submit(member(survivor), tracked_write("alone"));
        EXPECT_TRUE(world_.run_until(5s, [&] { return succeeded_ == 1; }));
    }

    void expect_fence_of_hung_disk(Node hung) {
        const Node survivor = 1 - hung;
        world_.set_sync_time(hung, 1h);
        world_.submit(member(leader_), tracked_write("blocked"));
        run_for(19s);
        for (const Node node : {hung, survivor}) {
            const GroupStatus& status = member(node).mailbox.status();
            EXPECT_EQ(standby::assess_pair(status).value().problem,
                      "the disk of " + member(hung).label() + " is stalled");
            EXPECT_FALSE(would_fence(node));
        }
        EXPECT_TRUE(member(leader_).holds_lease());
        ASSERT_TRUE(world_.run_until(2s, [&] { return would_fence(survivor); }));
        EXPECT_FALSE(would_fence(hung));
        world_.power_off(hung);
        EXPECT_FALSE(world_.run_until(1s, [&] { return !would_fence(survivor); }));
        world_.submit(member(survivor), io::ContinueAlone{});
        EXPECT_TRUE(world_.run_until(5s, [&] { return member(survivor).holds_lease(); }));
    }

    Node leader_ = 0;
    int succeeded_ = 0;
};

TEST_F(PairDisks, TheLeaderFencesAFollowerWhoseDiskHangsFor20Seconds) {
    expect_fence_of_hung_disk(1 - leader_);
}

TEST_F(PairDisks, TheFollowerFencesALeaderWhoseDiskHangsFor20Seconds) {
    expect_fence_of_hung_disk(leader_);
}

TEST_F(PairDisks, TheLeaderFencesAFollowerWhoseDiskStaysFull) {
    expect_fence_of_full_disk(1 - leader_);
}

TEST_F(PairDisks, TheFollowerFencesALeaderWhoseDiskStaysFull) {
    expect_fence_of_full_disk(leader_);
}

TEST_F(PairDisks, NeitherMemberFencesIfBothDisksAreFull) {
    for (Node node = 0; node < 2; ++node) member(node).disk->fill();
    world_.submit(member(leader_), tracked_write("blocked"));
    EXPECT_FALSE(world_.run_until(30s, [&] { return would_fence(0) || would_fence(1); }));
    EXPECT_FALSE(member(leader_).holds_lease());
}

// After a power cut, the other member could otherwise be elected in the same term.
TEST_F(PairDisks, TheSurvivorDoesNotLeadBeforeItsTermIsOnDisk) {
    Process& survivor = member(1 - leader_);
    world_.power_off(leader_);
    survivor.disk->hold_for(2s);
    world_.submit(survivor, io::ContinueAlone{});
    EXPECT_FALSE(world_.run_until(1500ms, [&] { return survivor.leads(); }));
    EXPECT_TRUE(world_.run_until(5s, [&] { return survivor.holds_lease(); }));
}

}  // namespace
}  // namespace quorate::sim
