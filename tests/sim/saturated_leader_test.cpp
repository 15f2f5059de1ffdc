// Tests a leader whose component sends each ordered message as soon as the previous one commits.
#include <gtest/gtest.h>

#include "tests/sim/rules/sender_order.h"
#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class SaturatedLeader : public testing::Test, protected SmallWorld {
protected:
    static constexpr std::uint64_t messages = 100;

    SaturatedLeader() : SmallWorld(group_of(3)) {
        world_.on_event = [this](Process& process, const Event& event) {
            if (std::holds_alternative<Message>(event)) ++delivered_[process.node];
        };
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        run_for(5s);
    }
    void send_all_from(Node node) {
        Process& process = *world_.process(node);
        for (std::uint64_t sent = 1; sent <= messages; ++sent) {
            world_.submit(
                process, io::SendOrdered{0, Payload(compose_message('o', process.life, sent, 50))});
            for (int i = 0; i < 10'000 && delivered_[node] < sent; ++i) run_for(20us);
        }
        ASSERT_EQ(delivered_[node], messages);
    }

    std::vector<std::uint64_t> delivered_ = std::vector<std::uint64_t>(3);
};

TEST_F(SaturatedLeader, FollowersDeliverTheLastMessageWithoutWaitingForAHeartbeat) {
    send_all_from(world_.leader().value());
    run_for(5ms);
    EXPECT_EQ(delivered_, std::vector(3, messages));
}

TEST_F(SaturatedLeader, FollowersDeliverAllMessagesIfTheLeaderDiesBeforeAnnouncingItsLastCommit) {
    const Node leader = world_.leader().value();
    send_all_from(leader);
    world_.kill(leader, true);
    run_for(5ms);
    EXPECT_LT(delivered_[(leader + 1) % 3], messages);
    run_for(2s);
    EXPECT_EQ(delivered_, std::vector(3, messages));
}

}  // namespace
}  // namespace quorate::sim
