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

/// The parameter is the time from the partition to the step. The eviction takes a second.
class IsolatedSoleVoter : public ::testing::TestWithParam<int>, protected SmallWorld {
protected:
    IsolatedSoleVoter() : SmallWorld(with_one_seat()) {}

    static Profile with_one_seat() {
        Profile profile = group_of(3);
        profile.spec.max_voters = 1;
        return profile;
    }
    /// Requests an action in `delay`, and counts who performs and misses it.
    void request_action(Process& process, Nanos delay) {
        world_.on_event = [this](Process& each, const Event& event) {
            if (const auto* request = std::get_if<VoteRequest>(&event))
                world_.submit(each, io::SendVote{0, request->poll, true});
            if (std::holds_alternative<ActionDue>(event)) performed_.insert(each.node);
            if (std::holds_alternative<ActionMissed>(event)) missed_.insert(each.node);
        };
        world_.submit(process, io::RequestAction{.topic = "close",
                                                 .timeout = 1s,
                                                 .at = process.clock.realtime() + delay,
                                                 .tolerance = 100ms});
    }

    std::set<Node> performed_;
    std::set<Node> missed_;
};

TEST_P(IsolatedSoleVoter, MissesASharedActionAfterAStepButPerformsItsOwn) {
    world_.dismiss_referee();
    for (Node node = 0; node < 3; ++node) world_.start(node);
    run_for(5s);
    Process& voter = *world_.process(world_.leader().value());
    request_action(voter, 6s);
    run_for(1s);
    for (const Node other : {(voter.node + 1) % 3, (voter.node + 2) % 3}) {
        world_.network().cut(voter.node, other);
        world_.network().cut(other, voter.node);
    }
    run_for(std::chrono::milliseconds(GetParam()));
    world_.clock(voter.node).step_realtime(-1s);
    run_for(7s - std::chrono::milliseconds(GetParam()));
    EXPECT_EQ(missed_, std::set{voter.node});
    EXPECT_EQ(performed_, (std::set{(voter.node + 1) % 3, (voter.node + 2) % 3}));

    request_action(voter, 2s);
    EXPECT_TRUE(world_.run_until(3s, [&] { return performed_.contains(voter.node); }));
}

INSTANTIATE_TEST_SUITE_P(BeforeAndAfterTheEviction, IsolatedSoleVoter, ::testing::Values(0, 3000));

}  // namespace
}  // namespace quorate::sim
