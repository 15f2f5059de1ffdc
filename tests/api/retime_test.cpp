// Tests that the leader refuses a timing that its round trips rule out, and no other.
#include "table_group.h"

namespace quorate::testing {
namespace {

/// A group of three with the `wan` timing, in which member 0 leads.
struct WideGroup : TableGroup {
    explicit WideGroup(bool durable) : TableGroup(3) {
        spec.timing = Timing::wan();
        spec.durable = durable;
        start_all();
        cluster.elect(host(0));
    }
    void set_round_trip(Duration round_trip, Duration measured_for = 3s) {
        cluster.set_network({.min_delay = round_trip / 2, .max_delay = round_trip / 2});
        cluster.run_for(measured_for);
    }
    bool follows(std::size_t i, std::size_t leader) const {
        return group(i).status().leader == group(leader).status().id;
    }
    /// Powers member 0 off, and returns its successor as soon as that member has been elected.
    std::size_t replace_leader() {
        cluster.power_off(host(0));
        EXPECT_TRUE(cluster.run_until([&] { return follows(1, 1) || follows(2, 2); }));
        return follows(1, 1) ? 1 : 2;
    }
    RequestDone retime(std::size_t i, const Timing& timing) {
        return outcome_of(
            [&](Completion done) { return group(i).retime(timing, std::move(done)); });
    }
};

TEST(Retime, RefusesAnElectionTimeoutBelowTheRoundTripAtAnyMember) {
    for (const bool durable : {false, true}) {
        WideGroup plant(durable);
        plant.cluster.every(plant.host(0), 5ms, [&] { plant.group(0).send_ordered("load"); });
        plant.set_round_trip(30ms);
        for (const std::size_t i : {0, 1}) {
            const Error error = plant.retime(i, Timing::rt()).error.value_or(Error{});
            EXPECT_EQ(error.code, ErrorCode::refused);
            EXPECT_TRUE(error.message.starts_with("election_min")) << error.message;
        }
        plant.cluster.run_for(5s);
        EXPECT_TRUE(plant.group(0).am_leader());
        EXPECT_EQ(plant.group(1).status().timing, Timing::wan());
        EXPECT_TRUE(plant.retime(1, {5ms, 40ms, 80ms, 300ms}).ok());
    }
}

TEST(Retime, ANewLeaderMeasuresItsRoundTripsFirst) {
    for (const bool durable : {false, true}) {
        for (const Timing& timing : {Timing::rt(), Timing{5ms, 40ms, 80ms, 300ms}}) {
            for (const bool at_leader : {true, false}) {
                WideGroup plant(durable);
                plant.set_round_trip(30ms);
                const std::size_t leader = plant.replace_leader();
                const std::size_t caller = at_leader ? leader : 3 - leader;
                ASSERT_TRUE(plant.cluster.run_until([&] { return plant.follows(caller, leader); }));
                const bool fits = timing != Timing::rt();
                const RequestDone done = plant.retime(caller, timing);
                EXPECT_EQ(done.ok(), fits);
                EXPECT_EQ(done.error && done.error->code == ErrorCode::refused, !fits);
                plant.cluster.run_for(5s);
                EXPECT_TRUE(plant.group(leader).am_leader());
                EXPECT_EQ(plant.group(leader).status().timing, fits ? timing : Timing::wan());
            }
        }
    }
}

TEST(Retime, DelaysNoOtherCommandWhileTheLeaderMeasures) {
    WideGroup plant(false);
    plant.set_round_trip(30ms);
    const std::size_t leader = plant.replace_leader();
    std::size_t received = 0;
    plant.group(3 - leader).on_message([&](const Message&) { ++received; });
    plant.group(leader).retime(Timing::rt());
    plant.group(leader).send_ordered("last");
    plant.host(leader).leave_group(plant.group(leader));
    plant.cluster.run_for(5s);
    EXPECT_EQ(received, 1U);
}

TEST(Retime, DoesNotCountOnAVoterThatIsDown) {
    WideGroup plant(true);
    plant.cluster.power_off(plant.host(2));
    plant.set_round_trip(30ms, 6s);
    EXPECT_EQ(plant.retime(0, Timing::rt()).error.value_or(Error{}).code, ErrorCode::refused);
}

TEST(Retime, AcceptsATimingAfterABriefDelayOrOnceTheLinksAreFaster) {
    for (const Duration slow_for : {500ms, 10'000ms}) {
        WideGroup plant(false);
        plant.set_round_trip(1ms);
        plant.set_round_trip(100ms, slow_for);
        plant.set_round_trip(1ms, slow_for > 1s ? 500ms : 0ms);
        EXPECT_TRUE(plant.retime(0, Timing::rt()).ok());
    }
}

}  // namespace
}  // namespace quorate::testing
