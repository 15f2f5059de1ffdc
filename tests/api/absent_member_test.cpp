// What a member learns of the polls and actions that the group decided while it was away, and what
// it does not learn again after a crash.
#include "feeder.h"

namespace quorate::testing {
namespace {

/// Agrees on an action that is due in a minute, while member 0 is powered off.
PollId agree_without_first(Feeder& feeder) {
    feeder.cluster.power_off(feeder.host(0));
    feeder.cluster.run_for(2s);
    return feeder.agree("trip", 60s);
}

TEST(AbsentMember, MissesAPendingActionOnce) {
    for (const ActionClock clock : {ActionClock::realtime, ActionClock::group}) {
        for (const bool durable : {false, true}) {
            Feeder feeder(clock, durable);
            agree_without_first(feeder);
            feeder.cluster.restart(feeder.host(0));
            feeder.cluster.run_for(70s);
            EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
            EXPECT_NE(feeder.last_reason.find("was absent"), std::string::npos);
            EXPECT_EQ(feeder.ran_at.size(), 2U);
        }
    }
}

TEST(AbsentMember, GetsNoSecondOutcomeAfterARestartOrACancellation) {
    Feeder feeder(ActionClock::realtime, true);
    const PollId poll = agree_without_first(feeder);
    feeder.cluster.restart(feeder.host(0));
    feeder.cut_power_at_first_outcome();
    feeder.cluster.restart(feeder.host(0));
    feeder.cluster.run_for(10s);
    feeder.groups[1]->cancel_action(poll);
    feeder.cluster.run_for(60s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(AbsentMember, MissesAnActionThatWasAgreedWhileItWasEvicted) {
    Feeder feeder(ActionClock::realtime, false);
    feeder.cluster.isolate(feeder.host(0));
    feeder.cluster.run_for(2s);
    feeder.agree("trip", 60s);
    feeder.cluster.heal();
    feeder.cluster.run_for(70s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(AbsentMember, MissesAnActionOfWhichItLearnsFromASnapshot) {
    Feeder feeder(ActionClock::realtime, true);
    agree_without_first(feeder);
    // The leader sends a newcomer a fresh snapshot in place of this much log.
    for (int i = 0; i < 8; ++i)
        ASSERT_TRUE(
            feeder.groups[1]->await(feeder.groups[1]->send_ordered(std::string(1 << 19, 'x'))));
    feeder.cluster.restart(feeder.host(0), Disk::erased);
    feeder.cluster.run_for(70s);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(AbsentMember, HearsNothingOfAnActionThatIsCancelledOrPast) {
    for (const bool durable : {false, true}) {
        for (const bool cancels : {false, true}) {
            Feeder feeder(ActionClock::realtime, durable);
            const PollId poll = agree_without_first(feeder);
            if (cancels) feeder.groups[1]->cancel_action(poll);
            feeder.cluster.run_for(cancels ? 1s : 61s);
            feeder.cluster.restart(feeder.host(0));
            feeder.cluster.run_for(70s);
            EXPECT_EQ(feeder.outcomes[0], OutcomeList{});
        }
    }
}

TEST(AbsentMember, DoesNotMissAnActionAgainWhenItRejoins) {
    Feeder feeder(ActionClock::realtime, false);
    feeder.agree("trip", 60s);
    feeder.host(0).leave_group(*feeder.groups[0]);
    feeder.cluster.run_for(2s);
    feeder.join(feeder.host(0), 0);
    feeder.cluster.run_for(70s);
    EXPECT_EQ(feeder.groups[0]->size(), 3U);
    EXPECT_EQ(feeder.outcomes[0], OutcomeList{"missed trip"});
}

TEST(AbsentMember, MissesAnActionOnlyIfItWouldHaveHadAVote) {
    for (const auto& [role, tie_breaker, expected] :
         {std::tuple(Role::observer, false, 1), std::tuple(Role::witness, false, 0),
          std::tuple(Role::member, true, 0)}) {
        Room room;
        for (int i = 0; i < 2; ++i) {
            Group& group = room.add({.size = 3}).group;
            group.on_vote_request(
                [&group](const VoteRequest& e) { group.send_vote(e.poll, true); });
        }
        room.leader().group.request_action_in("trip", 60s);
        room.cluster.run_for(2s);
        ASSERT_TRUE(room[0].results.at(0).yes());
        int missed = 0;
        Member& late =
            room.add({.size = 3}, [its_role = role, breaks_ties = tie_breaker](auto& options) {
                options.role = its_role;
                options.tie_breaker = breaks_ties;
            });
        late.group.on_action_missed([&](const ActionMissed&) { ++missed; });
        room.cluster.run_for(70s);
        EXPECT_EQ(missed, expected);
    }
}

TEST(EventsAfterAPowerCut, DoNotRepeatIfTheyAreASecondOld) {
    using Cause = void (*)(Feeder&);
    const Cause causes[] = {
        [](Feeder& feeder) { feeder.groups[1]->request_vote("open"); },
        [](Feeder& feeder) { feeder.groups[1]->send_ordered("open"); },
        [](Feeder& feeder) { feeder.groups[2]->set_property("mode", "manual"); },
        [](Feeder& feeder) { feeder.groups[1]->cancel_action(feeder.agree("trip", 60s)); },
        [](Feeder& feeder) { feeder.host(2).leave_group(*feeder.groups[2]); }};
    for (const Cause cause : causes) {
        for (const std::size_t victim : {0U, 1U}) {
            Feeder feeder(ActionClock::realtime, true);
            cause(feeder);
            feeder.cluster.run_for(1s);
            feeder.cluster.power_off(feeder.host(victim));
            feeder.cluster.restart(feeder.host(victim));
            int repeated = 0;
            const auto count = [&](const auto&) { ++repeated; };
            Group& group = *feeder.groups[victim];
            group.on_vote_request(count);
            group.on_vote_result(count);
            group.on_message(count);
            group.on_member_changed(count);
            group.on_member_left(count);
            group.on_action_cancelled(count);
            feeder.cluster.run_for(5s);
            EXPECT_TRUE(group.has_quorum());
            EXPECT_EQ(repeated, 0) << "member " << victim;
        }
    }
}

}  // namespace
}  // namespace quorate::testing
