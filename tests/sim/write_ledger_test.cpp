// Tests that WriteLedger detects violations, and that its exemptions are no wider than stated.
#include "tests/sim/rules/write_ledger.h"

#include <gtest/gtest.h>

#include "storage/startup.h"
#include "tests/sim/small_world.h"
#include "tests/sim/violated_rule.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

struct RunningTrio : SmallWorld {
    explicit RunningTrio(std::uint64_t seed = 1) : SmallWorld(with_disks(), seed) {
        for (Node node = 0; node < 3; ++node) world_.start(node);
        run_for(5s);
    }
    static Profile with_disks() {
        Profile profile = group_of(3, true);
        profile.dimensions.disks = true;
        return profile;
    }
    Process& leader() { return *world_.process(world_.leader().value()); }
};

class Ledger : public testing::Test, protected RunningTrio {
protected:
    Ledger() {
        world_.dismiss_referee();
        world_.on_event = std::bind_front(&WriteLedger::on_event, &ledger_);
        ledger_.write(leader());
        run_for(5s);
        EXPECT_TRUE(ledger_.has_acknowledged(leader()));
    }
    void watch_all() {
        world_.on_turned = std::bind_front(&WriteLedger::on_turned, &ledger_);
        world_.on_frame = std::bind_front(&WriteLedger::on_frame, &ledger_);
    }
    /// Reports the directory of node 0 as a copy that no other machine can recognize.
    void use_copy() {
        watch_all();
        run_for(1s);
        world_.kill(2);
        ledger_.on_copy(0, world_.process(0)->loop->id(), world_.process(0)->disk->run());
        run_for(5s);
    }
    /// Erases and restarts nodes 1 and 2, without reporting that to the ledger.
    void restart_blank() {
        for (const Node node : {1U, 2U}) {
            world_.kill(node);
            world_.replace_disk(node, {{}, {2, node}});
        }
        world_.start(1);
        world_.start(2);
    }

    WriteLedger ledger_{world_};
};

TEST_F(Ledger, DetectsAMissingWrite) {
    io::SendTransaction removal;
    removal.parts.emplace_back(registry::Remove{"/w1"});
    world_.submit(leader(), removal);
    run_for(5s);
    EXPECT_EQ(violated_rule([&] { ledger_.on_turned(leader()); }), "no acknowledged write is lost");
}

TEST_F(Ledger, ExemptsARollbackWhileAMachineMayHoldAnotherHistory) {
    use_copy();
    EXPECT_EQ(violated_rule([&] { ledger_.on_divergence(leader()); }), "none");
    EXPECT_TRUE(ledger_.is_void());
}

TEST_F(Ledger, EndsTheExemptionForARollbackOnceAllMachinesHaveCaughtUp) {
    use_copy();
    world_.start(2);
    run_for(10s);
    EXPECT_EQ(violated_rule([&] { ledger_.on_divergence(leader()); }), "a member repairs itself");
}

TEST_F(Ledger, DetectsAFoundingByMachinesThatSawDataBeforeTheirRestart) {
    watch_all();
    restart_blank();
    ledger_.on_damage(1);
    ledger_.on_damage(2);
    run_for(5s);
    world_.kill(0);
    restart_blank();
    EXPECT_EQ(violated_rule([&] { run_for(10s); }), "no group is founded beside visible data");
}

TEST_F(Ledger, DetectsARecoveryThatDropsAStoredButUnappliedWrite) {
    auto loaded = storage::load_at_startup(world_.folder(0), world_.disk_image(0).owner, {});
    ASSERT_TRUE(loaded);
    loaded->stored.applied = 0;
    RunningTrio empty(2);
    ledger_.on_recovery(leader().incarnation(), loaded->stored, empty.leader().incarnation());
    EXPECT_EQ(violated_rule([&] { ledger_.on_turned(empty.leader()); }),
              "no acknowledged write is lost");
}

}  // namespace
}  // namespace quorate::sim
