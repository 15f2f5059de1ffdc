// Tests the standby logic that needs no I/O: the switchover history, the redundancy assessment and
// the back-off after a supervised program fails.
#include <gtest/gtest.h>

#include <csignal>

#include "apps/run/candidacy.h"
#include "apps/standby/control.h"

namespace quorate::apps::standby {
namespace {

using namespace std::chrono_literals;

TEST(Switchovers, CrashLoopsDoNotEvictAPlannedSwitchoverFromTheHistory) {
    for (const std::int64_t interval_ms : {100, 600'000}) {
        Switchovers history;
        append(history, {.to = "anna", .cause = Cause::start});
        append(history, {.from = "anna", .to = "bert", .cause = Cause::planned});
        for (std::int64_t i = 1; i <= 1000; ++i)
            append(history, {.time_ms = i * interval_ms, .to = "anna", .cause = Cause::crash});
        EXPECT_EQ(history.size(), interval_ms == 100 ? 6 : kept_switchovers);
        EXPECT_EQ(history[1].cause, Cause::planned);
        EXPECT_EQ(history.back().count, interval_ms == 100 ? 997U : 1U);
        EXPECT_EQ(decode_switchovers(encode(history)), history);
    }
}

TEST(StandbyState, IgnoresInvalidData) {
    const std::string nested =
        R"({"switchovers":)" + std::string(100'000, '[') + std::string(100'000, ']') + '}';
    for (const std::string& data :
         {std::string(), std::string("[1]"), std::string("\xff"), nested,
          std::string(R"({"switchovers":7,"maintenance":[1],"chosen":{},"restarts":"x"})")}) {
        EXPECT_EQ(decode_switchovers(data), Switchovers{});
        EXPECT_EQ(decode_control(data), Control{});
        EXPECT_EQ(
            published_program({.id = {}, .name = "", .properties = {{program_property, data}}}),
            ProgramStatus{});
    }
}

TEST(Assessment, DerivesRedundancyFromQuorumLeaderAndLiveStandbys) {
    const auto member = [](char digit, const char* name, std::optional<ProgramState> state) {
        MemberInfo info{
            .id = *MemberId::from_hex(std::string(32, digit)), .name = name, .voter = true};
        if (state) info.properties = {{program_property, encode(ProgramStatus{*state})}};
        return info;
    };
    GroupStatus good;
    good.members = {member('a', "anna", ProgramState::active),
                    member('b', "bert", ProgramState::ready), member('c', "third", {})};
    good.leader = good.members[0].id;
    good.size = 3;
    good.quorum = true;
    good.may_fail = 1;
    const auto after = [&](const std::function<void(GroupStatus&)>& change) {
        GroupStatus status = good;
        change(status);
        return assess(status).value().redundancy;
    };
    EXPECT_EQ(after([](auto&) {}), Redundancy::good);
    EXPECT_EQ(after([](auto& it) { it.members[1].alive = false; }), Redundancy::degraded);
    EXPECT_EQ(after([](auto& it) { it.members.erase(it.members.begin() + 1); }),
              Redundancy::degraded);
    EXPECT_EQ(after([](auto& it) { it.may_fail = 0; }), Redundancy::degraded);
    EXPECT_EQ(after([](auto& it) { it.members[1].properties.clear(); }), Redundancy::good);
    EXPECT_EQ(after([](auto& it) { it.leader = it.members[2].id; }), Redundancy::down);
    EXPECT_EQ(after([](auto& it) { it.quorum = false; }), Redundancy::down);
}

/// Simulates a program that starts on activation, runs for `time` and ends with wait status
/// `status`. Returns the resulting back-off delay, and advances `now` to its end.
Duration rest_after(Candidacy& candidacy, Duration& now, Duration time, int status) {
    candidacy.activation_began(now);
    candidacy.program_started(now);
    candidacy.set_readiness(Readiness::confirmed);
    now += time;
    candidacy.program_ended(now, ProgramEnd::unrequested, status);
    candidacy.activation_failed(now, 50ms);
    const Duration rest = candidacy.rests_until() - now;
    now += rest;
    return rest;
}

TEST(Candidacy, BacksOffToFourSecondsAndResetsAfterStableRun) {
    Candidacy candidacy({});
    Duration now = 1h;
    for (const Duration expected : {250ms, 250ms, 500ms, 1000ms, 2000ms, 4000ms, 4000ms})
        EXPECT_EQ(rest_after(candidacy, now, {}, SIGSEGV), expected);
    EXPECT_TRUE(candidacy.is_eligible(now));
    EXPECT_EQ(candidacy.status(now, Candidacy::Phase::idle).state, ProgramState::failed);
    EXPECT_EQ(candidacy.status(now + 1s, Candidacy::Phase::idle).state, ProgramState::ready);
    EXPECT_EQ(rest_after(candidacy, now, 10s, SIGSEGV), 50ms);
    EXPECT_EQ(rest_after(candidacy, now, {}, SIGSEGV), 250ms);
}

TEST(Candidacy, KeepsItsElectionPriorityWhenAProgramRecoversFromCrashes) {
    Candidacy candidacy({.priority = 3});
    Duration now = 1h;
    for (int round = 0; round < 2; ++round) rest_after(candidacy, now, {}, SIGSEGV);
    now += 30s;
    candidacy.activation_began(now);
    candidacy.program_started(now);
    candidacy.set_readiness(Readiness::confirmed);
    EXPECT_EQ(candidacy.priority(now), 3);
    EXPECT_EQ(candidacy.status(now, Candidacy::Phase::active).state, ProgramState::active);
}

TEST(Candidacy, ReportsARepeatedlyHangingProgramAsFailed) {
    Candidacy candidacy({});
    Duration now = 1h;
    for (int round = 0; round < 5; ++round) {
        candidacy.program_started(now);
        candidacy.set_readiness(Readiness::confirmed);
        now += 1s;
        EXPECT_EQ(candidacy.status(now, Candidacy::Phase::active).state,
                  round < 2 ? ProgramState::active : ProgramState::failed);
        candidacy.program_ended(now, ProgramEnd::hung, SIGKILL);
    }
}

TEST(Candidacy, DoesNotIncreaseTheBackOffWhenAHealthyProgramIsKilled) {
    Candidacy candidacy({});
    Duration now = 1h;
    for (int round = 0; round < 10; ++round)
        EXPECT_EQ(rest_after(candidacy, now, 300ms, SIGKILL), 50ms);
}

}  // namespace
}  // namespace quorate::apps::standby
