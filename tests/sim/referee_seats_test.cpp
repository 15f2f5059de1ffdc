// Tests that the referee detects a leader that takes the seat of a running member.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"
#include "tests/sim/violated_rule.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class ThreeSeatsForFour : public testing::Test, protected SmallWorld {
protected:
    ThreeSeatsForFour() : SmallWorld(with_standby()) {
        for (Node node = 0; node < 4; ++node) world_.start(node);
        run_for(5s);
    }
    static Profile with_standby() {
        Profile profile = group_of(4);
        profile.spec.max_voters = 3;
        return profile;
    }
};

TEST_F(ThreeSeatsForFour, AnOutdatedEndpointInTheRosterDoesNotExcuseTakingASeat) {
    Process& leader = *world_.process(world_.leader().value());
    for (Process* process : world_.processes()) process->endpoint = "tcp://10.0.0.99:5000";
    auto& raft = const_cast<raft::Raft&>(*leader.loop->raft());
    std::vector<MemberId> voters = raft.configuration().voters;
    std::vector<MemberId> learners = raft.configuration().learners;
    std::swap(voters[voters[0] == leader.loop->id() ? 1 : 0], learners.at(0));
    ASSERT_TRUE(raft.change_configuration(leader.clock.now(), voters, learners));
    EXPECT_EQ(violated_rule([&] { run_for(1s); }), "a seat is taken from the lost alone");
}

}  // namespace
}  // namespace quorate::sim
