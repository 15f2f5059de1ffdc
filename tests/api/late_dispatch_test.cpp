// An action's tolerance applies to the dispatch of its ActionDue, unless an actuator has run.
#include "feeder.h"
#include "quorate/recipes/queue.h"
#include "room.h"

namespace quorate::testing {
namespace {

/// A Feeder whose members act in their handlers.
struct HandlerFeeder : Feeder {
    explicit HandlerFeeder(ActionClock action_clock = ActionClock::realtime,
                           bool is_durable = false)
        : Feeder(action_clock, is_durable) {
        for (Group* group : groups) group->set_actuator({});
    }
    /// Agrees on an action, and hangs member 0 until `lateness` after its scheduled time.
    void hang_past_action(Duration lateness) {
        const Duration due = cluster.now() + 2s;
        agree("trip", 2s);
        cluster.hang(host(0));
        cluster.run_for(due + lateness - cluster.now());
    }
    void resume() {
        cluster.resume(host(0));
        cluster.run_for(1s);
    }
};

TEST(LateDispatch, GivesActionMissedOnEveryClock) {
    for (const ActionClock clock : {ActionClock::realtime, ActionClock::tai, ActionClock::group}) {
        HandlerFeeder feeder(clock);
        feeder.hang_past_action(110ms);
        feeder.resume();
        EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
        EXPECT_NE(feeder.last_reason.find("dispatched the action"), std::string::npos);
        EXPECT_EQ(feeder.outcomes[2], OutcomeList{"due trip"});
    }
}

TEST(LateDispatch, StaysDueWithinTheTolerance) {
    HandlerFeeder feeder;
    feeder.hang_past_action(80ms);
    feeder.resume();
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"due trip"});
}

TEST(LateDispatch, StaysDueIfAnActuatorHasRun) {
    HandlerFeeder feeder;
    feeder.groups[0]->set_actuator([](const ActionDue&) {});
    feeder.hang_past_action(30s);
    feeder.groups[0]->set_actuator({});
    feeder.resume();
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"due trip"});
}

TEST(LateDispatch, IsNotExcusedByAnActuatorThatWasSetAfterwards) {
    HandlerFeeder feeder;
    feeder.hang_past_action(1s);
    feeder.groups[0]->set_actuator([](const ActionDue&) {});
    feeder.resume();
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(LateDispatch, IsJudgedRegardlessOfAClockStep) {
    for (const auto& [lateness, step, outcome] :
         {std::tuple(5000ms, -5000ms, "missed trip"), std::tuple(20ms, 5000ms, "due trip")}) {
        HandlerFeeder feeder;
        feeder.hang_past_action(lateness);
        feeder.cluster.step_clock(feeder.host(0), step);
        feeder.resume();
        EXPECT_EQ(feeder.outcomes[0], OutcomeList{outcome});
    }
}

TEST(LateDispatch, IncludesAPauseOfTheWholeProcess) {
    HandlerFeeder feeder;
    feeder.hang_past_action(10ms);
    feeder.cluster.pause(feeder.host(0));
    feeder.cluster.run_for(200ms);
    feeder.resume();
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(LateDispatch, IncludesASlowHandlerOfTheSameDispatch) {
    HandlerFeeder feeder;
    feeder.groups[0]->on_action_due([&](const ActionDue& due) {
        feeder.outcomes[0].push_back("due " + due.topic);
        feeder.cluster.sleep(feeder.host(0), 200ms);
    });
    const Duration at = feeder.groups[1]->action_time() + 2s;
    feeder.groups[1]->request_action("first", at);
    feeder.groups[1]->request_action("second", at + 1ms);
    feeder.cluster.run_for(1s);
    feeder.cluster.hang(feeder.host(0));
    feeder.cluster.run_for(1020ms);
    feeder.resume();
    EXPECT_EQ(feeder.outcomes[0], (OutcomeList{"due first", "missed second"}));
}

TEST(LateDispatch, AppliesToPulledEvents) {
    HandlerFeeder feeder;
    feeder.agree("trip", 2s);
    feeder.groups[0]->pull_events();
    feeder.cluster.run_for(3s);
    int missed = 0;
    while (const std::optional<Event> event = feeder.groups[0]->next_event()) {
        EXPECT_FALSE(std::holds_alternative<ActionDue>(*event));
        missed += std::holds_alternative<ActionMissed>(*event) ? 1 : 0;
    }
    EXPECT_EQ(missed, 1);
}

TEST(LateDispatch, CountsOnlyAsMissedInTheMetrics) {
    HandlerFeeder feeder;
    feeder.hang_past_action(2s);
    EXPECT_EQ(feeder.groups[0]->metrics().actions.missed, 1U) << "before the dispatch";
    feeder.resume();
    EXPECT_EQ(feeder.groups[0]->metrics().actions.missed, 1U);
    EXPECT_EQ(feeder.groups[0]->metrics().actions.lateness.count(), 0U);
    EXPECT_EQ(feeder.groups[2]->metrics().actions.missed, 0U);
    EXPECT_EQ(feeder.groups[2]->metrics().actions.lateness.count(), 1U);
}

TEST(LateDispatch, CountsAsMissedIfTheQueueIsFull) {
    Room room(3, [](CoordinatorOptions& options) { options.mailbox_events = 16; });
    for (Member* member : room.pointers()) {
        member->group.on_vote_request(
            [member](const VoteRequest& request) { member->group.send_vote(request.poll, true); });
    }
    room.cluster.hang(room[0].coordinator);
    room[1].group.request_action_in("trip", 2s);
    for (int i = 0; i < 20; ++i) {
        room[1].group.send_ordered("filler");
        room.cluster.run_for(10ms);
    }
    room.cluster.run_for(4s);
    EXPECT_EQ(room[0].group.metrics().actions.missed, 1U);
    EXPECT_EQ(room[0].group.metrics().actions.lateness.count(), 0U);
}

TEST(LateDispatch, IsTheOnlyOutcomeAcrossARestart) {
    HandlerFeeder feeder(ActionClock::realtime, true);
    feeder.hang_past_action(1s);
    feeder.cluster.resume(feeder.host(0));
    feeder.cut_power_at_first_outcome();
    feeder.cluster.restart(feeder.host(0));
    feeder.cluster.run_for(5s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(LateQueueItem, IsNotDeliveredOnceAnotherConsumerHoldsIt) {
    Room room(3);
    room.cluster.elect(room[1].coordinator);
    Queue busy(room[0].group.registry(), "/jobs");
    Queue other(room[1].group.registry(), "/jobs");
    ASSERT_TRUE(room[0].group.await(busy.put("weld")));
    std::vector<Queue::Held> held;
    const auto keep = [&](Queue::Held job) { held.push_back(std::move(job)); };
    busy.hold(keep);
    room.cluster.hang(room[0].coordinator);
    room.cluster.run_for(1s);
    room.cluster.isolate(room[0].coordinator);
    other.hold(keep);
    ASSERT_TRUE(room.await([&] { return held.size() == 1; }));
    room.cluster.resume(room[0].coordinator);
    room.cluster.run_for(2s);
    room.cluster.heal();
    room.cluster.run_for(5s);
    EXPECT_EQ(held.size(), 1U);
    held.clear();
    EXPECT_TRUE(room.await([&] { return held.size() == 1; })) << "its hold() is still pending";
}

}  // namespace
}  // namespace quorate::testing
