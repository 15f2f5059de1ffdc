// Tests transfers of large state over thin links, and what a returning member receives.
#include "tests/sim/world/large_state.h"

#include <gtest/gtest.h>

#include "tests/sim/small_world.h"
#include "tests/sim/violated_rule.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;
using StateTransfer = LargeState::Transfer;

/// Returns a plan for 1 MB among three members, whose links share 2 Mbit/s and a deep queue.
LargeState::Plan pumping_station(StateTransfer transfer) {
    LargeState::Plan plan{.transfer = transfer, .profile = {}, .state_bytes = 1'000'000};
    Profile& profile = plan.profile;
    profile.machines = profile.anchors = 3;
    profile.spec.durable = transfer == StateTransfer::comeback;
    profile.member.keep_state_on_reset = true;
    profile.disks_stall = false;
    profile.lans = 1;
    profile.links = {.bits_per_second = 2'000'000, .shared = true, .queue = 4s};
    return plan;
}

class ThinLinkTransfer : public testing::TestWithParam<StateTransfer> {};

TEST_P(ThinLinkTransfer, SendsTheStateOnceAndKeepsTheLease) {
    Counters counters;
    const Story story(false);
    LargeState state(pumping_station(GetParam()), 1, story, counters);
    try {
        state.run();
    } catch (const RuleBroken& violation) {
        FAIL() << violation.rule << ": " << violation.details;
    }
    EXPECT_EQ(counters.large_states, 1U);
}

INSTANTIATE_TEST_SUITE_P(EachKind, ThinLinkTransfer,
                         testing::Values(StateTransfer::replacement, StateTransfer::comeback,
                                         StateTransfer::carry_over, StateTransfer::repair,
                                         StateTransfer::none));

TEST(UploadBesideSlowDisks, DoesNotOverflowAShortQueue) {
    for (const Nanos sync_time : {30ms, 60ms, 200ms}) {
        LargeState::Plan plan = pumping_station(StateTransfer::repair);
        plan.state_bytes = 1'500'000;
        plan.profile.spec.durable = true;
        plan.profile.sync_time = sync_time;
        plan.profile.weather.delay_min = plan.profile.weather.delay_max = 7500us;
        plan.profile.links.queue = 50ms;
        for (std::uint64_t seed = 1; seed <= 3; ++seed) {
            Counters counters;
            const Story story(false);
            LargeState state(plan, seed, story, counters);
            EXPECT_EQ(violated_rule([&] { state.run(); }), "none") << plan.describe();
        }
    }
}

TEST(UploadBesideSlowDisks, KeepsItsRateWithTheSmallPiecesOfALargerGroup) {
    for (const std::uint32_t members : {4U, 5U, 7U}) {
        for (const Nanos sync_time : {10ms, 30ms}) {
            LargeState::Plan plan = pumping_station(StateTransfer::repair);
            plan.state_bytes = 2'000'000;
            plan.profile.spec.durable = true;
            plan.profile.spec.size = plan.profile.machines = plan.profile.anchors = members;
            plan.profile.sync_time = sync_time;
            plan.profile.weather.delay_min = plan.profile.weather.delay_max = 7500us;
            plan.profile.links.bits_per_second = (members - 1) * 1'000'000ULL;
            plan.profile.links.queue = 500ms;
            Counters counters;
            const Story story(false);
            LargeState state(plan, 1, story, counters);
            EXPECT_EQ(violated_rule([&] { state.run(); }), "none") << plan.describe();
        }
    }
}

TEST(LargeStateChecker, DetectsATransferThatIsTooSlow) {
    LargeState::Plan plan = pumping_station(StateTransfer::replacement);
    plan.profile.compaction.chunk_bytes = 100;
    Counters counters;
    const Story story(false);
    LargeState state(plan, 1, story, counters);
    EXPECT_EQ(violated_rule([&] { state.run(); }), "a transfer makes progress");
}

class ReturningMember : public testing::Test, protected SmallWorld {
protected:
    ReturningMember() : SmallWorld(group_of(3, true)) {
        for (Node node = 0; node < 3; ++node) world_.start(node);
        run_for(10s);
    }
};

TEST_F(ReturningMember, GetsTheOrderedMessagesThatItMissedHoweverSmallTheStateIs) {
    const Node leader = world_.leader().value();
    const Node away = (leader + 1) % 3;
    world_.kill(away);
    for (int i = 0; i < 100; ++i)
        world_.submit(*world_.process(leader),
                      io::SendOrdered{0, Payload(std::string(20'000, 'x'))});
    world_.dismiss_referee();
    run_for(5s);
    int messages = 0;
    world_.on_event = [&](Process& process, const Event& event) {
        if (process.node == away && std::holds_alternative<Message>(event)) ++messages;
    };
    world_.network().weather.per_byte = 1us;
    world_.start(away);
    run_for(15s);
    EXPECT_EQ(messages, 100);
}

}  // namespace
}  // namespace quorate::sim
