// Tests messages that are delayed until their sender has left or lost leadership. Random seeds
// rarely reach these cases. The invariant checkers are enabled.
#include <gtest/gtest.h>

#include "tests/sim/rules/sender_order.h"
#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class DelayedMessages : public ::testing::Test, protected SmallWorld {
protected:
    DelayedMessages() : SmallWorld(dropping_profile()) {
        world_.on_event = [this](Process&, const Event& event) {
            if (const auto* loss = std::get_if<MessagesLost>(&event)) lost_ += loss->count;
        };
        world_.on_exit = [](Node) {};
        for (Node node = 0; node < 3; ++node) world_.start(node);
        run_for(3s);
    }
    static Profile dropping_profile() {
        Profile profile = group_of(3);
        profile.member.drop_stale_leader_messages = true;
        return profile;
    }
    void send(Node node) {
        Process& sender = *world_.process(node);
        world_.submit(sender, io::SendToGroup{0, Payload(compose_message('g', sender.life, 1, 0))});
    }
    /// Runs for `time`, and reports a violated invariant as a test failure.
    void check_for(Nanos time) {
        try {
            run_for(time);
        } catch (const RuleBroken& violation) {
            ADD_FAILURE() << violation.rule << ": " << violation.details;
        }
    }
    std::uint64_t lost_ = 0;
};

TEST_F(DelayedMessages, AreReportedLostIfTheSenderLeavesBeforeTheyArrive) {
    const Node sender = (world_.leader().value() + 1) % 3;
    world_.network().cut(sender, (sender + 1) % 3);
    send(sender);
    world_.submit(*world_.process(sender), io::LeaveGroup{});
    check_for(3s);
    EXPECT_EQ(lost_, 1U);
}

TEST_F(DelayedMessages, FromAFormerLeaderAreDropped) {
    const Node former = world_.leader().value();
    for (const Node step : {1U, 2U}) world_.network().cut(former, (former + step) % 3);
    send(former);
    check_for(800ms);
    const Node successor = world_.leader().value();
    send(successor);
    check_for(20ms);
    world_.network().mend_all();
    check_for(3s);
    EXPECT_EQ(world_.process(successor)->loop->drops()[DropCause::stale_leader], 1U);
}

}  // namespace
}  // namespace quorate::sim
