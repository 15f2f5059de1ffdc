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

class ActionsWithOneSeat : protected SmallWorld {
protected:
    explicit ActionsWithOneSeat(std::uint32_t members) : SmallWorld(with_one_seat(members)) {
        world_.dismiss_referee();
        for (Node node = 0; node < members; ++node) world_.start(node);
        run_for(5s);
        voter_ = world_.leader().value();
        for (Node node = 0; node < members; ++node) {
            if (node != voter_) learners_.insert(node);
        }
    }

    static Profile with_one_seat(std::uint32_t members) {
        Profile profile = group_of(members);
        profile.spec.max_voters = 1;
        return profile;
    }
    /// Requests an action in `delay`, and records which members perform and miss it.
    void request_action(Nanos delay) {
        world_.on_event = [this](Process& each, const Event& event) {
            if (const auto* request = std::get_if<VoteRequest>(&event))
                world_.submit(each, io::SendVote{0, request->poll, true});
            if (std::holds_alternative<ActionDue>(event)) performed_.insert(each.node);
            if (std::holds_alternative<ActionMissed>(event)) missed_.insert(each.node);
        };
        world_.submit(*world_.process(voter_),
                      io::RequestAction{.topic = "close",
                                        .timeout = 1s,
                                        .at = world_.clock(voter_).realtime() + delay,
                                        .tolerance = 100ms});
    }

    Node voter_ = 0;
    std::set<Node> learners_;
    std::set<Node> performed_;
    std::set<Node> missed_;
};

/// The parameters are the number of members, and the milliseconds from the partition to the step.
/// The eviction takes a second.
class IsolatedSoleVoter : public ::testing::TestWithParam<std::tuple<std::uint32_t, int>>,
                          protected ActionsWithOneSeat {
protected:
    IsolatedSoleVoter() : ActionsWithOneSeat(std::get<0>(GetParam())) {}
};

TEST_P(IsolatedSoleVoter, MissesASharedActionAfterAStepButPerformsItsOwn) {
    const std::chrono::milliseconds until_step(std::get<1>(GetParam()));
    request_action(6s);
    run_for(1s);
    for (const Node learner : learners_) {
        world_.network().cut(voter_, learner);
        world_.network().cut(learner, voter_);
    }
    run_for(until_step);
    world_.clock(voter_).step_realtime(-1s);
    run_for(7s - until_step);
    EXPECT_EQ(missed_, std::set{voter_});
    EXPECT_EQ(performed_, learners_);

    request_action(2s);
    EXPECT_TRUE(world_.run_until(3s, [&] { return performed_.contains(voter_); }));
}

INSTANTIATE_TEST_SUITE_P(BeforeAndAfterTheEviction, IsolatedSoleVoter,
                         ::testing::Combine(::testing::Values(2U, 3U),
                                            ::testing::Values(0, 600, 3000)));

class SoleVoterOfTwo : public ::testing::Test, protected ActionsWithOneSeat {
protected:
    SoleVoterOfTwo() : ActionsWithOneSeat(2) {
        request_action(6s);
        run_for(1s);
    }
};

TEST_F(SoleVoterOfTwo, MissesASharedActionAfterAStepOfItsOwnClock) {
    world_.clock(voter_).step_realtime(-1s);
    run_for(7s);
    EXPECT_EQ(missed_, std::set{voter_});
    EXPECT_EQ(performed_, learners_);
}

TEST_F(SoleVoterOfTwo, FollowsACorrectionOfBothClocks) {
    for (Node node = 0; node < 2; ++node) world_.clock(node).step_realtime(-1s);
    run_for(7s);
    EXPECT_EQ(performed_, (std::set<Node>{0, 1}));
}

}  // namespace
}  // namespace quorate::sim
