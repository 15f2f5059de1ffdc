// A member runs each agreed action at its scheduled time, or reports why it did not.
#include "group/voting/armed_actions.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;
using consensus::member;
using consensus::poll;

struct Acting : OneMember {
    Acting() : OneMember(3) {}

    /// Returns an action that is scheduled for time 10 s, with a tolerance of 1 ms.
    consensus::Action action() const {
        return {poll(1),
                Payload("close breaker 7"),
                {10s, 1ms, 50ms, ActionClock::realtime},
                {member(1), member(2)}};
    }
    consensus::Action by(ActionClock which) {
        context.options.member.clock = which;
        consensus::Action by_clock = action();
        by_clock.terms.clock = which;
        return by_clock;
    }
    NotingAlarm alarm;
    GroupState known;
    RecentPolls recorder{context, known};
    ArmedActions armed{context, clocks, alarm, recorder};
};

TEST(ArmedActions, SetTheAlarmAndReportTheLateness) {
    Acting here;
    here.armed.arm(here.action());
    ASSERT_TRUE(here.alarm.set_to.contains(poll(1)));
    EXPECT_EQ(here.alarm.set_to[poll(1)], 10s);
    here.armed.woke({0, poll(1), 10s + 30us, io::ActionWoke::Found::in_time});
    const auto due = here.told<ActionDue>();
    ASSERT_EQ(due.size(), 1u);
    EXPECT_EQ(due[0].actual - due[0].scheduled, 30us);
    EXPECT_EQ(here.recorder.records().at(0).fate, ActionFate::done);
    EXPECT_EQ(here.recorder.records().at(0).lateness, 30us);
}

TEST(ArmedActions, AreMissedIfOverdueOrIfTheClockIsUnsynchronised) {
    Acting here;
    here.clock.error = std::nullopt;
    here.armed.arm(here.action());
    EXPECT_EQ(here.told<ActionMissed>().size(), 1u);
    here.clock.error = 10us;
    here.pass(11s);
    here.armed.arm(here.action());
    EXPECT_EQ(here.told<ActionMissed>().size(), 1u);
    EXPECT_TRUE(here.alarm.set_to.empty());
    EXPECT_EQ(here.recorder.records().at(0).fate, ActionFate::missed);
}

TEST(ArmedActions, AreMissedIfTheGroupClockIsReset) {
    Acting here;
    here.context.options.member.clock = ActionClock::group;
    here.group_clock.lead(here.clock.time, 1);
    consensus::Action action = here.action();
    action.terms.clock = ActionClock::group;
    action.terms.strayed = here.group_clock.known().strayed;
    here.armed.arm(action);
    here.armed.follow(here.group_clock);
    EXPECT_TRUE(here.mailbox.events.empty()) << "its leader holds it";
    EXPECT_TRUE(here.alarm.set_to.contains(poll(1)));

    here.clock.time.elapsed += 1s;  // a system suspend makes the leader reset the group clock
    here.group_clock.lead(here.clock.time, 2);
    here.armed.follow(here.group_clock);
    const auto missed = here.told<ActionMissed>();
    ASSERT_EQ(missed.size(), 1u);
    EXPECT_EQ(missed[0].poll, poll(1));
    EXPECT_NE(missed[0].reason.find("group clock was reset"), std::string::npos)
        << missed[0].reason;
    EXPECT_TRUE(here.alarm.set_to.empty());
    here.armed.follow(here.group_clock);
    EXPECT_TRUE(here.mailbox.events.empty()) << "it is told once";
}

TEST(ArmedActions, AreIgnoredByAMemberOutsideTheElectorate) {
    Acting here;
    consensus::Action action = here.action();
    action.electorate = {member(2)};
    here.armed.arm(action);
    EXPECT_TRUE(here.alarm.set_to.empty());
    EXPECT_TRUE(here.mailbox.events.empty());
}

TEST(ArmedActions, CanBeCancelledUntilTheAlarmFires) {
    Acting here;
    here.armed.arm(here.action());
    here.armed.cancel(poll(1));
    EXPECT_EQ(here.told<ActionCancelled>().size(), 1u);
    EXPECT_TRUE(here.alarm.set_to.empty());

    here.armed.arm(here.action());
    here.alarm.set_to.clear();  // the alarm has just fired
    here.armed.cancel(poll(1));
    here.armed.disarm_all("the group is left");
    EXPECT_TRUE(here.mailbox.events.empty());
    here.armed.woke({0, poll(1), 10s, io::ActionWoke::Found::in_time});
    EXPECT_EQ(here.told<ActionDue>().size(), 1u);
}

/// Delivers group time in a heartbeat from a leader whose accumulated clock error is `strayed`.
void tell_time(Acting& here, Nanos strayed) {
    wire::Tick tick{.told = 5s, .strayed = strayed};
    tick.asked = here.context.time.raw;
    tick.heard = 5s;
    here.group_clock.learn(1, tick, here.context.time);
    here.armed.follow(here.group_clock);
}

TEST(ArmedActions, WaitUntilANewlyStartedMemberKnowsGroupTime) {
    Acting here;
    here.pass(1h);
    here.group_clock.enter({}, here.context.time);
    consensus::Action action = here.by(ActionClock::group);
    action.terms.strayed = 1us;
    here.armed.arm(action);
    EXPECT_TRUE(here.alarm.set_to.empty());
    EXPECT_TRUE(here.mailbox.events.empty()) << "it is not missed";
    tell_time(here, 2us);
    EXPECT_EQ(here.alarm.set_to[poll(1)], 10s);
}

TEST(ArmedActions, AreMissedIfAHeartbeatShowsThatTheGroupClockWasReset) {
    Acting here;
    here.pass(1h);
    here.group_clock.enter({}, here.context.time);
    here.armed.arm(here.by(ActionClock::group));
    tell_time(here, 3 * GroupClock::lost);
    EXPECT_TRUE(here.alarm.set_to.empty());
    EXPECT_EQ(here.told<ActionMissed>().size(), 1u);
}

TEST(ArmedActions, CanBeCancelledWhileWaitingForGroupTime) {
    Acting here;
    here.armed.arm(here.by(ActionClock::group));
    here.armed.cancel(poll(1));
    EXPECT_EQ(here.told<ActionCancelled>().size(), 1u);
    here.armed.arm(here.by(ActionClock::group));
    here.armed.disarm_all("the group is left");
    EXPECT_EQ(here.told<ActionMissed>().size(), 1u);
}

TEST(ArmedActions, AreMissedAfterARebootIfTheyUseTheMonotonicClock) {
    Acting here;
    const consensus::Action action = here.by(ActionClock::monotonic);
    here.armed.opened_before_start(poll(1));
    here.armed.arm(action);
    const auto missed = here.told<ActionMissed>();
    ASSERT_EQ(missed.size(), 1u);
    EXPECT_NE(missed[0].reason.find("host rebooted"), std::string::npos) << missed[0].reason;
    here.armed.arm(here.by(ActionClock::realtime));
    EXPECT_EQ(here.alarm.set_to.size(), 1u) << "that clock goes on";
}

TEST(ArmedActions, AreNotReportedAgainIfAnOlderReleaseRanThemBeforeTheRestart) {
    for (const ActionClock clock : {ActionClock::realtime, ActionClock::group}) {
        Acting here;
        here.armed.begin_recovery(10s + 30us, std::nullopt);
        consensus::Action action = here.by(clock);
        here.armed.arm(action);
        action.poll = poll(2);
        action.terms.at = 11s;
        here.armed.arm(action);
        here.armed.disarm_all("left");
        const auto missed = here.told<ActionMissed>();
        ASSERT_EQ(missed.size(), 1U);
        EXPECT_EQ(missed[0].poll, poll(2));
    }
}

TEST(ArmedActions, ArePersistedFurtherAheadOfTheirDueTimeOnASlowDisk) {
    Acting here;
    const SettledActions settled(here.context);
    DurationHistogram& syncs = here.context.measurements.values().disk_syncs;
    for (int i = 0; i < 100; ++i) syncs.add(1ms);
    syncs.add(1min);
    EXPECT_EQ(settled.write_ahead(), 10ms) << "one stall does not count";
    for (int i = 0; i < 10; ++i) syncs.add(80ms);
    EXPECT_EQ(settled.write_ahead(), 200ms);
    for (int i = 0; i < 10; ++i) syncs.add(1min);
    EXPECT_EQ(settled.write_ahead(), 1s);
}

}  // namespace
}  // namespace quorate::group
