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

class ActionsWithOneSeat : protected StartedWorld {
protected:
    ActionsWithOneSeat(std::uint32_t members, std::uint32_t observers)
        : StartedWorld(with_one_seat(members, observers), 1, 5s) {
        voter_ = world_.leader().value();
        for (Node node = 0; node < world_.machines(); ++node) {
            if (node != voter_) learners_.insert(node);
        }
    }

    static Profile with_one_seat(std::uint32_t members, std::uint32_t observers) {
        Profile profile = group_of(members);
        profile.spec.max_voters = 1;
        profile.machines += profile.observers = observers;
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
                                        .tolerance = 100ms,
                                        .min_yes = 1});
    }
    void isolate_voter() {
        for (const Node learner : learners_) {
            world_.network().cut(voter_, learner);
            world_.network().cut(learner, voter_);
        }
    }

    Node voter_ = 0;
    std::set<Node> learners_;
    std::set<Node> performed_;
    std::set<Node> missed_;
};

/// The parameters are the numbers of members and of observers.
class SteppedSoleVoter : public ::testing::TestWithParam<std::pair<std::uint32_t, std::uint32_t>>,
                         protected ActionsWithOneSeat {
protected:
    SteppedSoleVoter() : ActionsWithOneSeat(GetParam().first, GetParam().second) {
        request_action(6s);
        run_for(1s);
    }
    void expect_only_the_voter_to_miss() {
        run_for(7s);
        EXPECT_EQ(missed_, std::set{voter_});
        EXPECT_EQ(performed_, learners_);
    }
    /// Isolates the voter, and steps its clock after `delay`. The eviction takes a second.
    void step_in_isolation(Nanos delay) {
        isolate_voter();
        run_for(delay);
        world_.clock(voter_).step_realtime(-1s);
    }
};

TEST_P(SteppedSoleVoter, MissesASharedActionWhileConnected) {
    world_.clock(voter_).step_realtime(-1s);
    expect_only_the_voter_to_miss();
}

TEST_P(SteppedSoleVoter, MissesASharedActionIfAPartitionFollowsItsStep) {
    world_.clock(voter_).step_realtime(-1s);
    run_for(1s);
    isolate_voter();
    expect_only_the_voter_to_miss();
}

TEST_P(SteppedSoleVoter, MissesASharedActionAtTheStartOfAPartition) {
    step_in_isolation(1ms);
    expect_only_the_voter_to_miss();
}

TEST_P(SteppedSoleVoter, MissesASharedActionBeforeTheEviction) {
    step_in_isolation(600ms);
    expect_only_the_voter_to_miss();
}

TEST_P(SteppedSoleVoter, MissesASharedActionAfterTheEvictionButPerformsItsOwn) {
    step_in_isolation(3s);
    expect_only_the_voter_to_miss();
    request_action(2s);
    EXPECT_TRUE(world_.run_until(3s, [&] { return performed_.contains(voter_); }));
}

TEST_P(SteppedSoleVoter, FollowsACorrectionOfAllClocks) {
    for (Node node = 0; node < world_.machines(); ++node) world_.clock(node).step_realtime(-1s);
    run_for(7s);
    EXPECT_EQ(performed_.size(), world_.machines());
}

INSTANTIATE_TEST_SUITE_P(WithLearnersOrAnObserver, SteppedSoleVoter,
                         ::testing::Values(std::pair(2U, 0U), std::pair(3U, 0U),
                                           std::pair(1U, 1U)));

}  // namespace
}  // namespace quorate::sim
