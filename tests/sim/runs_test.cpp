// Tests that simulated members apply a burst in runs, so that the seeds exercise that path.
#include <gtest/gtest.h>

#include "tests/sim/rules/sender_order.h"
#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// The parameter is Profile::lans.
class BurstInATrio : public testing::TestWithParam<std::size_t>, protected SmallWorld {
protected:
    static constexpr std::uint64_t messages = 100;

    BurstInATrio() : SmallWorld(profile_with(GetParam())) {
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        run_for(5s);
    }
    static Profile profile_with(std::size_t lans) {
        Profile profile = group_of(3);
        profile.lans = lans;
        return profile;
    }
    /// Submits the messages on the machine `offset` places after the leader's, `gap` apart.
    void send(Node offset, Nanos gap) {
        Process& process = *world_.process((world_.leader().value() + offset) % 3);
        for (std::uint64_t sent = 1; sent <= messages; ++sent) {
            world_.submit(process, io::SendOrdered{
                                       0, Payload(compose_message('o', process.life, sent, sent))});
            if (gap > 0ms) run_for(gap);
        }
        run_for(1s);
        EXPECT_EQ(world_.counters().ordered, messages);
    }
};
INSTANTIATE_TEST_SUITE_P(FramesAndPackets, BurstInATrio,
                         testing::Values(std::size_t{0}, std::size_t{1}));

TEST_P(BurstInATrio, FromTheLeaderIsOneRunOnEveryMember) {
    send(0, 0ms);
    EXPECT_EQ(world_.counters().long_runs, 3U);
    EXPECT_EQ(world_.counters().long_follower_runs, 2U);
}

TEST_P(BurstInATrio, FromAFollowerIsOneRunOnEveryMember) {
    send(1, 0ms);
    EXPECT_EQ(world_.counters().long_runs, 3U);
    EXPECT_EQ(world_.counters().long_follower_runs, 2U);
}

TEST_P(BurstInATrio, ThatIsSpreadOverTimeFormsNoRun) {
    send(0, 1ms);
    EXPECT_EQ(world_.counters().long_runs, 0U);
}

}  // namespace
}  // namespace quorate::sim
