// Tests the control_loop example: scheduling, failover, and its cycle under RealtimeSanitizer.
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include <fstream>
#include <set>
#include <thread>

#include "members.h"

namespace quorate::blackbox {
namespace {

/// Waits until the set point has risen by `steps`. Each step takes a vote and an ordered message.
void await_steps(ExampleMember& member, int steps) {
    const auto set_point = [&] {
        return std::stoi("0" + member.await(".* set point ([0-9]+),.*"));
    };
    const auto deadline = std::chrono::steady_clock::now() + long_patience;
    for (const int first = set_point(); set_point() < first + steps;) {
        if (::testing::Test::HasFailure()) return;
        ASSERT_LT(std::chrono::steady_clock::now(), deadline) << member.said.back();
    }
}

/// Starts three members and kills the leader. The others must make progress and exit with status 0.
void run_through_failover(const std::string& program) {
    Members members(program);
    for (const std::string name : {"anna", "bert", "carl"}) members.start(name, {"--no-rt", name});
    std::string leader;
    int latest = 0;
    for (auto& [name, member] : members.all()) {
        member->await(".*: 3 members, set point [1-9].*");
        await_steps(*member, 10);
        const int term = std::stoi("0" + member->last(".* last in term ([0-9]+)"));
        if (term > latest) leader = name;
        latest = std::max(latest, term);
    }
    if (!::testing::Test::HasFailure()) {
        ASSERT_NE(leader, "") << "no member drove the output";
        EXPECT_NE(members[leader].last(".*, ([0-9]+) readings,.*"), "0");
        members.kill(leader);
        for (auto& [name, member] : members.all()) {
            member->await(".*: 2 members,.*");
            await_steps(*member, 3);
        }
    }
    members.end_all();  // prints the sanitizer's report if a member has failed
}

TEST(ControlLoopExample, keeps_raising_the_set_point_after_the_leader_dies) {
    run_through_failover("control_loop");
}

TEST(ControlLoopExample, runs_under_sched_fifo_with_locked_memory) {
    ExampleMember anna("control_loop", {"anna", "tcp://127.0.0.1:1"});
    if (!anna.process.await_line([](const std::string&) { return true; })) {
        ASSERT_EQ(anna.process.await_exit(), 1);
        const std::string errors = anna.process.errors();
        ASSERT_NE(errors.find("grant"), std::string::npos) << errors;
        GTEST_SKIP() << errors;
    }
    // The main thread and the loop's thread have the program's name.
    const std::vector<pid_t> threads = anna.process.threads("control_loop");
    std::multiset<std::pair<int, int>> scheduling;
    for (const pid_t thread : threads) {
        sched_param parameters{};
        ASSERT_EQ(sched_getparam(thread, &parameters), 0);
        scheduling.emplace(sched_getscheduler(thread), parameters.sched_priority);
    }
    ASSERT_EQ(scheduling.count({SCHED_FIFO, 45}), 1u);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // both ignore mlockall()
    std::ifstream status("/proc/" + std::to_string(threads.front()) + "/status");
    std::string word;
    while (status >> word && word != "VmLck:") continue;
    long locked_kib = 0;
    status >> locked_kib;
    EXPECT_GT(locked_kib, 0);
#endif
    anna.await("cycle [0-9]{4,}: .*");
    anna.process.send_signal(SIGTERM);
    anna.expect_end();
}

TEST(ControlLoopExample, error_names_the_missing_capability_and_suggests_the_no_rt_option) {
    rlimit limit{};
    getrlimit(RLIMIT_RTPRIO, &limit);
    if (limit.rlim_cur > 0) GTEST_SKIP() << "RLIMIT_RTPRIO permits SCHED_FIFO without a capability";
    // Drop the capability in a separate thread: the bounding set is per thread, and the child
    // process inherits it.
    std::thread([] {
        prctl(PR_CAPBSET_DROP, CAP_SYS_NICE, 0, 0, 0);
        ExampleMember anna("control_loop", {"anna", "tcp://127.0.0.1:1"});
        ASSERT_EQ(anna.process.await_exit(), 1);
        const std::string errors = anna.process.errors();
        EXPECT_NE(errors.find("CAP_"), std::string::npos) << errors;
        EXPECT_NE(errors.find("--no-rt"), std::string::npos) << errors;
    }).join();
}

class ControlLoopUnderRtsan : public ::testing::Test {
protected:
    void SetUp() override {
#ifdef QUORATE_NO_RTSAN
        GTEST_SKIP() << QUORATE_NO_RTSAN;
#endif
        setenv("RTSAN_OPTIONS", "suppressions='" QUORATE_RTSAN_SUPPRESSIONS "'", 1);
    }
    void TearDown() override {
        unsetenv("QUORATE_CYCLE_FAULT");
    }

    /// Injects `fault` (see rtsan_hooks.cpp), and expects the sanitizer to abort in `function`.
    static void expect_report(const char* fault, const std::string& function) {
        setenv("QUORATE_CYCLE_FAULT", fault, 1);
        ExampleMember anna("control_loop_rtsan", {"--no-rt", "anna", "tcp://127.0.0.1:1"});
        ASSERT_NE(anna.process.await_exit().value_or(0), 0);
        const std::string report = anna.process.errors();
        EXPECT_NE(report.find("real-time unsafe function `" + function + "`"), std::string::npos)
            << report;
    }
};

TEST_F(ControlLoopUnderRtsan, reports_no_violation_from_startup_through_a_failover) {
    run_through_failover("control_loop_rtsan");
}

TEST_F(ControlLoopUnderRtsan, fails_if_the_cycle_allocates) {
    expect_report("malloc", "malloc");
}

TEST_F(ControlLoopUnderRtsan, fails_if_the_cycle_frees) {
    expect_report("free", "free");
}

TEST_F(ControlLoopUnderRtsan, fails_if_the_cycle_takes_a_mutex_without_priority_inheritance) {
    expect_report("mutex", "pthread_mutex_lock");
}

}  // namespace
}  // namespace quorate::blackbox
