// A few seeds with every test run: the first ones, those that once failed, and that a seed is a
// seed.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "tests/runs.h"
#include "tests/sim/world/profile.h"
#include "tests/sim/world/seed_run.h"

namespace quorate::sim {
namespace {

using tests::runs;

Counters play_first(std::uint64_t seeds, Verdict (*run)(std::uint64_t, const RunOptions&)) {
    Counters total;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        const Verdict verdict = run(seed, {});
        EXPECT_TRUE(verdict.ok()) << verdict.describe();
        EXPECT_GE(verdict.counters.simulated_ms, 60'000u);
        total.add(verdict.counters);
    }
    return total;
}

TEST(Seeds, the_first_ones_keep_all_rules) {
    const std::uint64_t seeds = runs(40);
    const Counters total = play_first(seeds, run_seed);
    // A simulation in which nothing happens proves nothing.
    EXPECT_GT(total.elections, seeds);
    EXPECT_GT(total.cuts, 0u);
    EXPECT_GT(total.pauses, 0u);
    EXPECT_GT(total.crashes, 0u);
    EXPECT_GT(total.joint, 0u);
    EXPECT_GT(total.evictions, 0u);
    EXPECT_GT(total.polls, 5 * seeds / 2);
    EXPECT_GT(total.packed, 0u);
    EXPECT_GT(total.flat_appends, 0u);
    EXPECT_GT(total.general_appends, 0u);
    EXPECT_GT(total.ordered, 5 * seeds / 2);
}

TEST(Seeds, the_first_ones_that_change_the_timing_keep_all_rules) {
    for (const auto run : {run_seed, run_durable_seed}) {
        const Verdict verdict = run(9, {});
        EXPECT_TRUE(verdict.ok()) << verdict.describe();
        EXPECT_GT(verdict.counters.retimings, 2u);
    }
}

TEST(Seeds, the_first_ones_of_default_groups_keep_all_rules) {
    const std::uint64_t seeds = runs(20);
    const Counters total = play_first(seeds, run_default_seed);
    EXPECT_EQ(total.elections, 0u);
    EXPECT_EQ(total.ordered, 0u);
    EXPECT_GT(total.evictions, seeds);
    EXPECT_GT(total.messages, 25 * seeds);
}

TEST(Seeds, the_first_ones_of_durable_groups_keep_all_rules) {
    const std::uint64_t seeds = runs(40);
    const Counters total = play_first(seeds, run_durable_seed);
    EXPECT_GT(total.crashes, 5 * seeds);
    EXPECT_GT(total.ordered, 2 * seeds);
    // One seed of five has any.
    if (seeds >= 40) {
        EXPECT_GT(total.outdated, 0u);
    }
}

TEST(Seeds, TheFirstSeedsWithUserMachinesPass) {
    for (const auto run : {run_seed, run_durable_seed}) {
        Counters total;
        for (std::uint64_t seed = 1; total.seeds < runs(16); ++seed) {
            if (!has_user_machines(seed)) continue;
            const Verdict verdict = run(seed, {});
            EXPECT_TRUE(verdict.ok()) << verdict.describe();
            total.add(verdict.counters);
        }
        EXPECT_GT(total.commands, 20 * total.seeds);
        EXPECT_GT(total.restores, total.seeds);
        EXPECT_GT(total.blocks, 20 * total.seeds);
    }
}

TEST(Seeds, TheFirstSeedsOnPacketNetworksPass) {
    const Counters total = play_first(runs(6), run_packet_seed);
    EXPECT_GT(total.crashes + total.cuts, 0u);
}

// The product does not pass every seed of a dimension that is off by default.
TEST(Seeds, EachDimensionHasSeedsThatPassAllPhases) {
    for (const char* name : {"size", "fleet", "links", "disks", "clocks", "components"}) {
        const Dimensions dimensions = *parse_dimensions(name);
        const auto run = dimensions.links        ? run_packet_seed
                         : dimensions.components ? run_seed
                                                 : run_durable_seed;
        bool has_passed = false;
        for (std::uint64_t seed = 1; seed < 300 && !has_passed; seed += 2) {
            const Verdict verdict = run(seed, {.dimensions = dimensions, .only_dimensions = true});
            const Counters& counted = verdict.counters;
            has_passed = verdict.ok() && counted.liveness_checks == 2 &&
                         (counted.incidents > 0) == (dimensions.fleet || dimensions.disks) &&
                         (counted.tcp_comparisons > 0) == dimensions.links;
        }
        EXPECT_TRUE(has_passed) << name;
    }
}

TEST(Seeds, TheFirstSeedsWithAMistakePass) {
    for (const auto run : {run_seed, run_durable_seed, run_default_seed, run_packet_seed}) {
        for (std::uint64_t seed = 1, mistakes = 0; mistakes < runs(16); ++seed) {
            const Verdict verdict =
                run(seed, {.dimensions = {.mistakes = true}, .only_dimensions = true});
            EXPECT_TRUE(verdict.ok()) << verdict.describe();
            mistakes += verdict.counters.mistakes;
        }
    }
}

TEST(Seeds, TheFirstSeedsWithPairsTieBreakersAndReadinessPass) {
    const RunOptions options{.dimensions = *parse_dimensions("pair,tie_breaker,readiness"),
                             .only_dimensions = true};
    Counters total;
    const auto is_covered = [&] {
        return total.fences > 0 && total.continuations > 0 && total.readiness_changes > 0 &&
               total.leader_commands > 0;
    };
    // Seed 4 takes several seconds.
    for (std::uint64_t seed = 5; total.seeds < runs(16) || !is_covered(); ++seed) {
        ASSERT_LT(seed, 100U) << total.summary();
        for (const auto run : {run_seed, run_durable_seed}) {
            const Verdict verdict = run(seed, options);
            EXPECT_TRUE(verdict.ok()) << verdict.describe();
            total.add(verdict.counters);
        }
    }
}

TEST(Seeds, AStoppingMemberSleepsWhileItDrainsAfterItsSuccessorHasFailed) {
    const Verdict verdict = run_durable_seed(
        12,
        {.dimensions = *parse_dimensions("pair,tie_breaker,readiness"), .only_dimensions = true});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
}

TEST(Seeds, TheFirstSeedsWithBurstsPassAndApplyLongRuns) {
    for (const auto run : {run_seed, run_durable_seed, run_packet_seed}) {
        Counters total;
        const bool is_volatile = run == run_seed;
        const auto is_covered = [&] {
            return total.long_follower_runs > 0 && total.long_runs > total.long_follower_runs &&
                   total.long_command_runs > 0 && total.long_write_runs > 0 &&
                   (total.trims > 0 || !is_volatile);
        };
        for (std::uint64_t seed = 5; total.seeds < runs(8) || !is_covered(); ++seed) {
            ASSERT_LT(seed, 300U) << total.summary();
            const Verdict verdict =
                run(seed, {.dimensions = {.runs = true}, .only_dimensions = true});
            EXPECT_TRUE(verdict.ok()) << verdict.describe();
            total.add(verdict.counters);
        }
    }
}

TEST(Seeds, TheFirstSeedsWithALargeStatePass) {
    for (const auto run : {run_seed, run_durable_seed}) {
        for (std::uint64_t seed = 1, transfers = 0; transfers < runs(16); ++seed) {
            const Verdict verdict =
                run(seed, {.dimensions = {.state = true}, .only_dimensions = true});
            EXPECT_TRUE(verdict.ok()) << verdict.describe();
            transfers += verdict.counters.large_states;
        }
    }
}

/// Returns the dimensions with which the seeds below have found their bugs.
Dimensions without_standby() {
    return *parse_dimensions("size,fleet,links,disks,clocks,components,operator,state");
}

Dimensions without_runs() {
    Dimensions dimensions = default_dimensions;
    dimensions.runs = false;
    return dimensions;
}

void play_file(const char* path, Verdict (*run)(std::uint64_t, const RunOptions&)) {
    std::ifstream file(path);
    ASSERT_TRUE(file) << path;
    const std::uint64_t one_of = 8 / runs(8);
    std::string line;
    for (std::uint64_t number = 0; std::getline(file, line);) {
        if (line.empty() || line.front() == '#' || ++number % one_of != 0) continue;
        std::uint64_t seed = 0;
        std::string word;
        ASSERT_TRUE(std::istringstream(line) >> seed >> word) << line;
        const auto dimensions = parse_dimensions(word.starts_with('+') ? word.substr(1) : "none");
        ASSERT_TRUE(dimensions) << line;
        for (const bool plain : {true, false}) {
            const Verdict verdict = run(seed, {.plain_messages = plain, .dimensions = *dimensions});
            EXPECT_TRUE(verdict.ok()) << verdict.describe() << (plain ? " (--plain-messages)" : "")
                                      << "\nthe file says: " << line;
        }
    }
}

TEST(Seeds, those_that_once_failed_keep_all_rules) {
    play_file(QUORATE_SIM_SEEDS, run_seed);
}

TEST(Seeds, those_of_durable_groups_that_once_failed_keep_all_rules) {
    play_file(QUORATE_SIM_DURABLE_SEEDS, run_durable_seed);
}

TEST(Seeds, ALeaderlessGroupSettlesAfterAMessageToAFormerAddressIsLost) {
    const Verdict verdict = run_default_seed(27002842, {.plain_messages = true});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
}

TEST(Seeds, HeartbeatsDoNotHideAConflictWithAGroupRestoredFromBackups) {
    const Verdict verdict = run_packet_seed(9901288, {});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
}

TEST(Seeds, AReplicaReportsTheLossOfAStateThatItRestoredButCouldNotVerify) {
    for (const std::uint64_t seed : {61000061, 61000065}) {
        const Verdict verdict = run_packet_seed(seed, {});
        EXPECT_TRUE(verdict.ok()) << verdict.describe();
    }
}

void expect_packet_seeds_pass(std::initializer_list<std::uint64_t> seeds,
                              const Dimensions& dimensions = without_standby()) {
    for (const std::uint64_t seed : seeds) {
        const Verdict verdict = run_packet_seed(seed, {.dimensions = dimensions});
        EXPECT_TRUE(verdict.ok() && !verdict.tcp_shortfall) << verdict.describe();
    }
}

// This seed is at the limit for the mirror's age, and must pass on either side of it.
TEST(Seeds, TheComparisonWithTcpDoesNotEndASeed) {
    const Verdict verdict = run_packet_seed(123001585, {.dimensions = without_standby()});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
    EXPECT_EQ(verdict.counters.tcp_comparisons, 1U);
    EXPECT_EQ(verdict.counters.tcp_misses, verdict.tcp_shortfall ? 1U : 0U);
    EXPECT_GT(verdict.counters.liveness_checks, 0U);
}

TEST(Seeds, ACloneWaitsUntilItsOriginalHasReconnected) {
    expect_packet_seeds_pass({92100115, 92100448});
}

TEST(Seeds, HellosDoNotKeepANarrowNetworkSaturated) {
    expect_packet_seeds_pass({88000061, 88000262, 92100255});
}

TEST(Seeds, VotesOvertakeBulkDataOnLongLinks) {
    expect_packet_seeds_pass({92100736, 92100790});
}

TEST(Seeds, RepairsDoNotOverloadTwoNarrowNetworks) {
    expect_packet_seeds_pass({92100403, 92106525});
}

TEST(Seeds, QueuedRepairsAreNotTakenForAnMtuHole) {
    expect_packet_seeds_pass({92108301, 92113103});
}

TEST(Seeds, TcpTakesOverAgainBehindAnMtuHole) {
    expect_packet_seeds_pass({92100695, 94000825, 107001237});
}

TEST(Seeds, FramesMoveToTcpIfUdpIsSlightlyShaped) {
    expect_packet_seeds_pass({107000213, 113000319});
}

TEST(Seeds, FramesMoveToTcpBeforeANarrowLinkBuildsAQueue) {
    expect_packet_seeds_pass({94000413});
}

TEST(Seeds, TcpDoesNotRepeatDatagramsThatAreOnlyQueued) {
    const Verdict verdict = run_packet_seed(1799062805, {.dimensions = without_runs()});
    EXPECT_TRUE(verdict.ok() && !verdict.tcp_shortfall) << verdict.describe();
    EXPECT_EQ(verdict.counters.tcp_comparisons, 1U);
}

TEST(Seeds, SpareCopiesBypassALossyLan) {
    expect_packet_seeds_pass({121000597, 121001315});
}

TEST(Seeds, TcpLeavesALongLossyLanBeforeItsWindowCollapses) {
    expect_packet_seeds_pass({130012823, 130023447});
}

TEST(Seeds, ALateFounderStartsFromTheStateBeforeARetime) {
    expect_packet_seeds_pass({134000044, 134000333});
}

TEST(Seeds, AVolatileMajorityResetsIfAVoterHangsDuringAPromotion) {
    expect_packet_seeds_pass({135000312});
}

TEST(Seeds, AnOlderReplicaCanRestartSoonAfterTheGroupHasShrunk) {
    expect_packet_seeds_pass({141001669});
}

TEST(Seeds, DelayedAppendsDoNotOverstateTheTolerableFailures) {
    expect_packet_seeds_pass({136001589});
}

TEST(Seeds, ASharedPolicerRecoversFromCongestionCollapse) {
    expect_packet_seeds_pass({123000714});
}

TEST(Seeds, ProbesDoNotExhaustASharedPolicer) {
    expect_packet_seeds_pass({105000417});
}

TEST(Seeds, RedialsDoNotFloodANarrowNetworkWithHellos) {
    expect_packet_seeds_pass({130001779, 130015857});
}

TEST(Seeds, RetransmissionsIntoAPolicerCostAtMostTwiceTheBytesOfTcp) {
    expect_packet_seeds_pass({130006169});
}

TEST(Seeds, ALostSynLetsNoCopiedDirectoryPrevail) {
    expect_packet_seeds_pass({144000602, 144001829});
}

TEST(Seeds, AVoteDoesNotWaitForTheSecondConnection) {
    expect_packet_seeds_pass({144000046});
}

TEST(Seeds, StaleHellosAndPreVotesDoNotPreventAnElection) {
    expect_packet_seeds_pass({145000747});
}

TEST(Seeds, HellosThatTriggerHellosDoNotFillASlowLink) {
    expect_packet_seeds_pass({1798960327});
}

TEST(Seeds, RetriedVotesDoNotOutgrowASlowLink) {
    expect_packet_seeds_pass({147000469});
}

TEST(Seeds, ANewIncarnationExceedsAnUncommittedEpoch) {
    expect_packet_seeds_pass({149000704});
}

TEST(Seeds, TwoMovedMembersOfALeaderlessGroupFindEachOther) {
    const Verdict verdict = run_default_seed(1798891466, {.dimensions = without_standby()});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
}

TEST(Seeds, AStrayProcessEndsNoMemberOfALeaderlessGroup) {
    for (const std::uint64_t seed : {53, 23, 181, 339}) {
        const Verdict verdict = run_default_seed(seed, {.dimensions = {.mistakes = true}});
        EXPECT_TRUE(verdict.ok()) << verdict.describe();
    }
}

TEST(Seeds, ARestartedMemberOfALeaderlessGroupAwaitsItsPeersBesideAStrayGroup) {
    const Verdict verdict = run_packet_seed(1799062969, {.dimensions = without_runs()});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
    EXPECT_EQ(verdict.counters.mistakes, 1U);
}

TEST(Seeds, ARestartedMemberTakesItsPlaceBackWhenASpareStops) {
    const Verdict verdict = run_packet_seed(1799068388, {.dimensions = without_runs()});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
    EXPECT_EQ(verdict.counters.mistakes, 1U);
}

TEST(Seeds, AnIsolatedSoleVoterTrustsItsWrongClockOnlyAfterEvictingTheOthers) {
    expect_packet_seeds_pass({1799070189}, without_runs());
}

TEST(Seeds, ALeaderWithoutUdpSurvivesItsBulkMessages) {
    expect_packet_seeds_pass({1799070771}, without_runs());
}

TEST(Seeds, AMemberThatRestartsAsATieBreakerLeavesTheElectorateWithItsJoin) {
    expect_packet_seeds_pass({1799080131}, without_runs());
}

TEST(Seeds, ALaggingFollowerMayRepeatTheSpareVotersOfALeaderThatHasJustDied) {
    expect_packet_seeds_pass({1799085021}, without_runs());
}

TEST(Seeds, AnObserverDoesNotDeposeBothContinuationsOfAPair) {
    expect_packet_seeds_pass({1799103338}, without_runs());
}

TEST(Seeds, ASoleVoterYieldsToARivalThatADelayedJoinRequestPutInItsRoster) {
    expect_packet_seeds_pass({1799104532}, {.links = true, .pair = true});
}

TEST(Seeds, ALateCopyOfALockRequestDoesNotFailItsPendingRetry) {
    expect_packet_seeds_pass({1799138129}, without_runs());
}

TEST(Seeds, AnAnswerMayPrecedeTheReportOfEventsDroppedUnderANewId) {
    expect_packet_seeds_pass({1799900272}, without_runs());
}

TEST(Seeds, AVoteBesideBulkDataPassesAfterLeadershipHasReturnedToARecoveredMember) {
    const Verdict verdict = run_seed(1799950858, {.dimensions = without_runs()});
    EXPECT_TRUE(verdict.ok()) << verdict.describe();
}

TEST(Seeds, RetriedWritesOfTheHistoryDoNotFillASlowLink) {
    expect_packet_seeds_pass({1799570485}, without_runs());
}

TEST(Seeds, TheOperatorsOutageWaitsUntilARestartedMemberHoldsItsSeat) {
    expect_packet_seeds_pass({1799951881}, without_runs());
}

TEST(Seeds, LearnersOutvoteTheWrongClockOfTheOnlyVoter) {
    expect_packet_seeds_pass({1798884507});
}

TEST(Seeds, the_same_seed_is_the_same_story) {
    const Verdict once = run_seed(5, {});
    const Verdict again = run_seed(5, {});
    EXPECT_EQ(once.at, again.at);
    EXPECT_EQ(once.counters.frames, again.counters.frames);
    EXPECT_EQ(once.counters.summary(), again.counters.summary());
}

}  // namespace
}  // namespace quorate::sim
