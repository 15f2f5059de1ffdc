// A member that joins replays the log, and so passes through configurations whose voters died long
// ago. It must not conclude from them that the group has lost its quorum.
#include <gtest/gtest.h>

#include "tests/sim/rules/sender_order.h"
#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class Rejoin : public ::testing::Test, protected SmallWorld {
protected:
    Rejoin() : SmallWorld(group_of(3)) {
        for (Node node = 0; node < 3; ++node) world_.start(node);
        run_for(3s);
    }
    void restart(Node node) {
        world_.kill(node);
        run_for(1s);
        world_.start(node);
        run_for(5s);
    }
};

TEST_F(Rejoin, MemberDoesNotResetWhileReplayingOldConfigurationsWhoseVotersAreDead) {
    Process& sender = *world_.process(0);
    for (std::uint64_t i = 1; i <= 300; ++i) {
        const std::string text = compose_message('o', sender.life, i, 2000);
        world_.submit(sender, io::SendOrdered{0, Payload(text)});
    }
    run_for(1s);
    for (Node node = 0; node < 3; ++node) restart(node);
    const Node follower = (world_.leader().value() + 1) % 3;
    int resets = 0;
    world_.on_event = [&](Process&, const Event& event) {
        resets += std::holds_alternative<GroupReset>(event) ? 1 : 0;
    };
    // Limit the bandwidth, so that the replaying member keeps the initial configuration for 600 ms.
    world_.network().weather.per_byte = 1us;
    world_.kill(follower);
    run_for(1s);
    world_.start(follower);
    run_for(300ms);
    const Node leader = world_.leader().value();
    world_.network().cut(leader, follower);
    run_for(400ms);
    world_.network().mend_all();
    run_for(5s);
    EXPECT_EQ(resets, 0);
    EXPECT_TRUE(world_.process(follower)->loop->raft() != nullptr &&
                world_.process(follower)->loop->raft()->is_voter());
}

}  // namespace
}  // namespace quorate::sim
