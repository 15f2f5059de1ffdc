// One wrong wall clock blocks no action, even before the members know which clock is wrong.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class WrongClock : public ::testing::TestWithParam<Node>, protected SmallWorld {
protected:
    WrongClock() : SmallWorld(group_of(3)) {}
};

TEST_P(WrongClock, DoesNotTieWithTheOnlyOtherVoterUnderASeccompFilter) {
    const Node good = GetParam();
    world_.dismiss_referee();
    world_.clock(1 - good).set_time_service(false);
    world_.clock(1 - good).step_realtime(2h);
    for (Node node = 0; node < 2; ++node) {
        world_.clock(node).has_seccomp_filter = true;
        world_.start(node);
    }
    run_for(5s);
    std::optional<RequestDone> outcome;
    world_.on_event = [&](Process&, const Event& event) {
        if (const auto* done = std::get_if<RequestDone>(&event)) outcome = *done;
    };
    world_.submit(*world_.process(good), io::RequestAction{.topic = "close",
                                                           .timeout = 1s,
                                                           .at = world_.clock(good).realtime() + 5s,
                                                           .tolerance = 100ms});
    ASSERT_TRUE(world_.run_until(1s, [&] { return outcome.has_value(); }));
    EXPECT_TRUE(outcome->ok()) << outcome->error->message;
}

INSTANTIATE_TEST_SUITE_P(EitherMember, WrongClock, ::testing::Values(0U, 1U));

}  // namespace
}  // namespace quorate::sim
