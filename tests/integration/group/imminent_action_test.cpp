// Tests the action thread just before a timed action is due: it must not allocate, and another
// thread may cancel the action.
#include <gtest/gtest.h>

#include <atomic>
#include <optional>
#include <thread>

#include "../steady/allocations.h"
#include "group/thread/action_thread.h"
#include "group/thread/system_clock.h"

namespace quorate::group {
namespace {

class ImminentAction : public ::testing::Test {
protected:
    void set(std::uint64_t number, base::Nanos delay) {
        actions_.set({PollId{1, number}, std::string(200, 't'), read_monotonic() + delay,
                      std::chrono::seconds(60), ActionClock::monotonic});
    }
    bool await_reports(std::size_t count) {
        const base::Nanos deadline = read_monotonic() + std::chrono::seconds(20);
        while (true) {
            wake_.lower();
            actions_.take(reports_);
            if (reports_.size() >= count) return true;
            if (wake_.wait(deadline) == Woken::timeout) return false;
        }
    }

    Actuator actuator_;
    SharedGroupTime group_time_;
    WakeFlag wake_;
    std::vector<io::Command> reports_;
    ActionThread actions_{ClockSources{base::Nanos(0), group_time_}, {}, actuator_, wake_};
};

TEST_F(ImminentAction, RunsWithoutAllocatingOnTheActionThread) {
    std::optional<steady::Counting> counting;  // counts from the first action to the last
    int acted = 0;
    std::uint64_t allocations = 1;
    actuator_.set([&](const ActionDue& due) {
        EXPECT_EQ(due.topic.size(), 200u);
        if (++acted == 1) counting.emplace();
        allocations = steady::allocations();
        if (acted == 10) counting.reset();
    });
    for (std::uint64_t number = 0; number < 10; ++number) set(number, std::chrono::milliseconds(5));
    ASSERT_TRUE(await_reports(10));
    EXPECT_EQ(allocations, 0u);
}

TEST_F(ImminentAction, IsEitherCancelledOrRunAndReported) {
    constexpr std::uint64_t count = 200;
    std::vector<int> outcomes(count);
    actuator_.set([&](const ActionDue& due) { ++outcomes[due.poll.low]; });
    std::size_t not_cancelled = 0;
    for (std::uint64_t number = 0; number < count; ++number) {
        // Cancel later in each iteration, from before the action's due time to after it.
        set(number, std::chrono::microseconds(500));
        std::this_thread::sleep_for(std::chrono::microseconds(4 * number));
        if (actions_.cancel(PollId{1, number})) {
            ++outcomes[number];
        } else {
            ++not_cancelled;
        }
    }
    actions_.stop();
    actions_.take(reports_);
    EXPECT_EQ(reports_.size(), not_cancelled);
    EXPECT_EQ(outcomes, std::vector<int>(count, 1));
}

}  // namespace
}  // namespace quorate::group
