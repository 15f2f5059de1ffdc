// Tests the back-off after a supervised program fails.
#include "apps/run/candidacy.h"

#include <gtest/gtest.h>

#include <csignal>

namespace quorate::apps {
namespace {

using namespace std::chrono_literals;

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
    EXPECT_EQ(candidacy.status(now, Candidacy::Phase::idle).state, standby::ProgramState::failed);
    EXPECT_EQ(candidacy.status(now + 1s, Candidacy::Phase::idle).state,
              standby::ProgramState::ready);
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
    EXPECT_EQ(candidacy.status(now, Candidacy::Phase::active).state, standby::ProgramState::active);
}

TEST(Candidacy, ReportsARepeatedlyHangingProgramAsFailed) {
    Candidacy candidacy({});
    Duration now = 1h;
    for (int round = 0; round < 5; ++round) {
        candidacy.program_started(now);
        candidacy.set_readiness(Readiness::confirmed);
        now += 1s;
        EXPECT_EQ(candidacy.status(now, Candidacy::Phase::active).state,
                  round < 2 ? standby::ProgramState::active : standby::ProgramState::failed);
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
}  // namespace quorate::apps
