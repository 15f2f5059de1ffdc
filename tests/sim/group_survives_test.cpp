// Tests that GroupSurvives detects a violation of each of its rules.
#include <gtest/gtest.h>

#include "tests/sim/violated_rule.h"
#include "tests/sim/world/plant.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class WorkingTrio : public testing::Test {
protected:
    WorkingTrio() { plant_.found(); }

    /// Starts a group of one that the trio cannot reach, with a higher epoch.
    Process& start_isolated_stray() {
        const Node stray = plant_.add_spare();
        plant_.misconfigure = [](group::LoopOptions& options) { options.spec.size = 1; };
        plant_.connect_suspects(false);
        world_.clock(stray).step_realtime(1h);
        plant_.start_suspects();
        world_.run_for(1s);
        return *world_.process(stray);
    }

    const Profile profile_{.spec = {.size = 3},
                           .member = {},
                           .machines = 3,
                           .weather = {},
                           .dimensions = {},
                           .links = {}};
    const Story story_{false};
    Counters counters_;
    Plant plant_{profile_, 1, story_, counters_};
    World& world_ = plant_.world();
    GroupSurvives& checker_ = plant_.checker();
};

TEST_F(WorkingTrio, DetectsAMemberThatAbandonsItsIncarnation) {
    for (const Node node : {1U, 2U}) {
        world_.kill(node);
        world_.start(node);
    }
    EXPECT_EQ(violated_rule([&] { world_.run_for(20s); }), "a mistake ends no working group");
}

TEST_F(WorkingTrio, DetectsARefusedMember) {
    EXPECT_EQ(
        violated_rule([&] { checker_.on_event(*world_.process(0), Refused{"group_full: "}); }),
        "a mistake ends no working group");
}

TEST_F(WorkingTrio, DetectsAMemberThatCannotWrite) {
    for (const Node node : {1U, 2U}) world_.network().cut(0, node);
    EXPECT_EQ(violated_rule([&] { plant_.expect_working(); }), "a mistake ends no working group");
}

TEST_F(WorkingTrio, DetectsALostWrite) {
    io::SendTransaction removal;
    removal.parts.emplace_back(registry::Remove{"/w1"});
    world_.submit(*checker_.lease_holder(), removal);
    world_.run_for(1s);
    EXPECT_EQ(violated_rule([&] { plant_.expect_working(); }),
              "a mistake costs no acknowledged data");
}

TEST_F(WorkingTrio, DetectsAForbiddenFounding) {
    checker_.forbid_rivals();
    EXPECT_EQ(violated_rule([&] { start_isolated_stray(); }),
              "no group is founded beside visible data");
}

TEST_F(WorkingTrio, DetectsARivalThatKeepsRunning) {
    start_isolated_stray();
    EXPECT_EQ(violated_rule([&] { checker_.expect_rivals_ended(5s); }), "the doubtful party stops");
}

TEST_F(WorkingTrio, DetectsATokenBelowTheLosers) {
    Process& stray = start_isolated_stray();
    wire::Header from_group;
    from_group.incarnation = checker_.incarnation();
    from_group.receiver = stray.loop->id();
    checker_.on_frame(stray, from_group);
    world_.submit(stray, io::LeaveGroup{});
    EXPECT_EQ(violated_rule([&] { checker_.expect_rivals_ended(5s); }),
              "the survivor's tokens exceed the loser's");
}

}  // namespace
}  // namespace quorate::sim
