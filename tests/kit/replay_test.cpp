// Tests that a seed determines the whole run, and that a failure reports how to replay the run.
#include <cstdlib>

#include "tests/kit/three_hosts.h"

namespace quorate::testing {
namespace {

/// A component that requests votes, takes a lock and logs the lock's contenders, so that
/// nondeterminism in any of these changes the timeline.
struct BusyComponent {
    BusyComponent(Coordinator& host, Cluster& cluster)
        : group(host.join_group("feeder", "A", {.durable = true}, {.data_dir = "data"})) {
        group.on_vote_request([this](const VoteRequest& r) { group.send_vote(r.poll, true); });
        lock.on_granted([this, &cluster](std::uint64_t) {
            for (const Node& each : group.registry().find("/crane").children()) {
                cluster.note(std::string(each.name()));
            }
            lock.release();
        });
        cluster.every(host, 700ms, [this] {
            group.request_vote("open");
            lock.acquire();
        });
    }
    Group& group;
    Lock lock{group.registry(), "/crane"};
};

std::string timeline_of(std::uint64_t seed, const FaultOptions& faults = {.interval = 300ms}) {
    Cluster cluster{{.seed = seed}};
    for (int i = 0; i < 3; ++i) {
        cluster.add({}, [&](Coordinator& host) { cluster.make<BusyComponent>(host, cluster); });
    }
    cluster.run_with_faults(
        60s, [] { return true; }, faults);
    return cluster.timeline();
}

TEST(KitReplay, SameSeedReproducesTheTimelineUnderEveryKindOfFault) {
    const std::string timeline = timeline_of(5);
    EXPECT_EQ(timeline_of(5), timeline);
    EXPECT_NE(timeline_of(6), timeline);
    for (const char* part :
         {"partition between", "one-way partition", "healed", "frames lost", "paused", "hung",
          "resumed", "crashed", "lost power", "restarted", "clock drift", "transfer the leadership",
          "was elected leader", "opened a vote on \"open\"", "voted yes", "got the result",
          "__lock__"}) {
        EXPECT_NE(timeline.find(part), std::string::npos) << part;
    }
}

TEST(KitReplay, InjectsOnlyTheChosenFaults) {
    const std::string timeline = timeline_of(5, {.partitions = false, .crashes = false});
    EXPECT_TRUE(contains(timeline, "paused"));
    EXPECT_FALSE(contains(timeline, "partition"));
    EXPECT_FALSE(contains(timeline, "restarted"));
}

TEST(KitReplay, ShowsEachOfTheseFaultsByDefaultAndNotIfItsOptionIsOff) {
    struct Kind {
        const char* line;
        bool FaultOptions::*option;
        bool FaultOptions::*wider_option;
    };
    const Kind kinds[] = {
        {"stays hung for", &FaultOptions::long_hangs, &FaultOptions::hangs},
        {"is busy", &FaultOptions::busy_components, &FaultOptions::hangs},
        {"is shutting down", &FaultOptions::stops, &FaultOptions::crashes},
        {"will not run its completion", &FaultOptions::crashes_after_commit,
         &FaultOptions::crashes},
        {"wall clock stepped", &FaultOptions::clock_steps, &FaultOptions::clock_steps}};
    const std::string timeline = timeline_of(5);
    for (const Kind& kind : kinds) {
        EXPECT_TRUE(contains(timeline, kind.line));
        for (const auto option : {kind.option, kind.wider_option}) {
            FaultOptions faults{.interval = 300ms};
            faults.*option = false;
            EXPECT_FALSE(contains(timeline_of(5, faults), kind.line)) << kind.line;
        }
    }
}

TEST(KitReplay, EnvironmentOverridesTheSeed) {
    const std::string timeline = timeline_of(5);
    setenv("QUORATE_TEST_SEED", "5", 1);
    EXPECT_EQ(timeline_of(6), timeline);
    setenv("QUORATE_TEST_SEED", "5x", 1);
    EXPECT_TRUE(contains(failure_of([] { const Cluster cluster; }), "invalid QUORATE_TEST_SEED"));
    unsetenv("QUORATE_TEST_SEED");
    EXPECT_NE(Cluster().seed(), Cluster().seed());
}

using KitReports = ThreeHosts;

TEST_F(KitReports, ViolatedInvariantThrowsWithTheSeedAndTheTimeline) {
    cluster_.add_invariant("a leads", [&] { return at_a_.am_leader(); });
    cluster_.isolate(a_);
    try {
        cluster_.run_for(1s);
        FAIL() << "the invariant was not checked";
    } catch (const Failure& failure) {
        EXPECT_TRUE(contains(failure.what(), "violated the invariant \"a leads\""));
        EXPECT_TRUE(contains(failure.what(), "partition between {a} and {b, c}"));
        EXPECT_TRUE(contains(failure.what(), "QUORATE_TEST_SEED=1."));
    }
}

/// Returns what a Cluster prints if `test` runs during its lifetime.
std::string printed_by(const std::function<void(Cluster&)>& test) {
    ::testing::internal::CaptureStderr();
    try {
        Cluster cluster{{.seed = 42}};
        test(cluster);
    } catch (const std::logic_error&) {  // `test` may throw this on purpose
    }
    return ::testing::internal::GetCapturedStderr();
}

TEST(KitReplay, PrintsTheReportIfAnExceptionPropagatesAndNothingAfterASuccess) {
    EXPECT_EQ(printed_by([](Cluster& cluster) { cluster.run_for(1s); }), "");
    EXPECT_TRUE(contains(printed_by([](Cluster& cluster) {
                             cluster.after(1s, [] { throw std::logic_error("from a task"); });
                             cluster.run_for(2s);
                         }),
                         "QUORATE_TEST_SEED=42."));
}

// The assertion fails in a child process, so that this test does not fail.
TEST(KitReplayDeathTest, PrintsTheReportAfterAFailedAssertion) {
    const auto fail_with_a_cluster = [] {
        {
            Cluster cluster{{.seed = 42}};
            cluster.note("about to fail");
            ADD_FAILURE();
        }
        std::_Exit(0);
    };
    EXPECT_EXIT(fail_with_a_cluster(), ::testing::ExitedWithCode(0),
                "about to fail\n.*QUORATE_TEST_SEED=42");
}

}  // namespace
}  // namespace quorate::testing
