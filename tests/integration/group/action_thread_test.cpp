// The thread of timed actions, on a machine that has nothing left to give.
#include "group/thread/action_thread.h"

#include <gtest/gtest.h>

#include <atomic>

#include "group/thread/system_clock.h"
#include "no_threads_left.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;
using Found = io::ActionWoke::Found;

class ActionThreadTest : public ::testing::Test {
protected:
    io::AlarmSetting soon(std::uint64_t number) const {
        const ActionClock clock = ActionClock::monotonic;
        return {PollId{1, number}, "tick", read_action_clock(clock) + 20ms, 60s, clock};
    }
    std::vector<io::ActionWoke> take() {
        std::vector<io::Command> commands;
        actions_.take(commands);
        std::vector<io::ActionWoke> woke;
        for (const auto& command : commands) woke.push_back(std::get<io::ActionWoke>(command));
        return woke;
    }
    Actuator actuator_;
    SharedGroupTime group_time_;
    WakeFlag wake_;
    ActionThread actions_{ClockSources{0ns, group_time_}, ThreadOptions{}, actuator_, wake_};
};

TEST_F(ActionThreadTest, without_a_thread_tells_so_at_once_and_tries_again_with_the_next) {
    EXPECT_FALSE(actions_.used()) << "a group that never acts need not look there";
    {
        const quorate::testing::NoThreadsLeft none;
        actions_.set(soon(1));
        actions_.set(soon(2));
    }
    EXPECT_TRUE(actions_.used());
    EXPECT_FALSE(actions_.may_sleep()) << "there is something to tell";
    EXPECT_TRUE(actions_.cancel(PollId{1, 2})) << "of that one nothing is told any more";
    const auto told = take();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_EQ(told[0].poll, (PollId{1, 1}));
    EXPECT_EQ(told[0].found, Found::no_thread);
    EXPECT_TRUE(actions_.may_sleep());

    std::atomic<int> acted = 0;
    actuator_.set([&](const ActionDue&) { ++acted; });
    actions_.set(soon(3));
    std::vector<io::ActionWoke> woke;
    while (woke.empty()) woke = take();
    EXPECT_EQ(woke[0].poll, (PollId{1, 3}));
    EXPECT_EQ(woke[0].found, Found::in_time);
    EXPECT_EQ(acted, 1);
}

TEST_F(ActionThreadTest, RunsSimultaneousActionsInTheOrderOfTheirPollIds) {
    // The first action holds the thread until the others are armed.
    std::atomic<bool> armed = false;
    actuator_.set([&](const ActionDue&) { armed.wait(false); });
    io::AlarmSetting setting = soon(0);
    actions_.set(setting);
    for (const std::uint64_t number : {3, 1, 4, 2, 5}) {
        setting.poll.low = number;
        actions_.set(setting);
    }
    armed = true;
    armed.notify_all();
    std::vector<std::uint64_t> order;
    while (order.size() < 6) {
        for (const io::ActionWoke& woke : take()) order.push_back(woke.poll.low);
    }
    EXPECT_EQ(order, (std::vector<std::uint64_t>{0, 1, 2, 3, 4, 5}));
}

}  // namespace
}  // namespace quorate::group
