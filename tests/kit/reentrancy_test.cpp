// Faults and failures that happen while a component's code is on the stack.
#include "quorate/recipes/lock_within.h"
#include "tests/kit/three_hosts.h"

namespace quorate::testing {
namespace {

using KitReentrancy = ThreeHosts;

/// Calls a function for each command that it applies.
struct CallingMachine final : StateMachine {
    CallingMachine(Coordinator& host, std::function<void()> function)
        : call(std::move(function)), replicated(*host.get_group("feeder", "A"), "m", *this) {}
    std::string apply(std::string_view, const CommandInfo&) override {
        call();
        return reply;
    }
    std::string snapshot() const override { return {}; }
    void restore(std::string_view) override {}

    std::function<void()> call;
    std::string reply = "read after the call";
    Replicated replicated;
};

struct CallsWhenDestroyed {
    CallsWhenDestroyed(Coordinator&, std::function<void()> function) : call(std::move(function)) {}
    ~CallsWhenDestroyed() { call(); }
    std::function<void()> call;
};

TEST_F(KitReentrancy, CrashFromApplyInsideAwaitAppliesNoFurtherCommand) {
    int applied = 0;
    auto& machine = cluster_.make<CallingMachine>(b_, [&] {
        ++applied;
        cluster_.crash(b_);
    });
    ASSERT_TRUE(cluster_.run_until([&] { return machine.replicated.is_current(); }));
    for (int i = 0; i < 9; ++i) machine.replicated.submit("x");
    EXPECT_EQ(at_b_.await(machine.replicated.submit("x")).error().code, ErrorCode::left);
    cluster_.run_for(1s);
    EXPECT_EQ(applied, 1);
}

TEST_F(KitReentrancy, NoCallbackRunsAfterAWatchOrCompletionCallbackCrashesItsHost) {
    int calls = 0;
    const auto crash_b = [&](const Change&) {
        ++calls;
        cluster_.crash(b_);
    };
    const View first = at_b_.registry().watch("/", crash_b);
    const View second = at_b_.registry().watch("/", crash_b);
    at_c_.on_request_done([&](const RequestDone&) { ++calls; });
    at_c_.send("x", [&](const RequestDone&) { cluster_.crash(c_); });
    cluster_.run_for(1s);
    EXPECT_EQ(calls, 1);
}

TEST_F(KitReentrancy, StopLetsADestructorFinishItsRequests) {
    cluster_.make<CallsWhenDestroyed>(
        b_, [&] { EXPECT_TRUE(at_b_.await(at_b_.registry().create("/goodbye"))); });
    cluster_.stop(b_);
    EXPECT_TRUE(cluster_.run_until([&] { return at_a_.registry().find("/goodbye").exists(); }));
}

TEST_F(KitReentrancy, DestructorMayDispatchOrRestartAfterACrash) {
    cluster_.make<CallsWhenDestroyed>(b_, [&] {
        EXPECT_EQ(b_.dispatch(1s), 0u);
        cluster_.restart(b_);
    });
    cluster_.make<CallsWhenDestroyed>(c_, [&c = c_] { EXPECT_EQ(c.dispatch(1s), 0u); });
    cluster_.restart(b_);
    cluster_.run_until_leader();
    EXPECT_EQ(at_a_.size(), 3u);
}

TEST_F(KitReentrancy, InvariantIsCheckedWhileATaskBlocks) {
    bool safe = true;
    cluster_.every(b_, 1s, [&] {
        safe = false;
        b_.dispatch(1ms);
        safe = true;
    });
    const auto run = [&] { cluster_.run_with_faults(10s, [&] { return safe; }); };
    EXPECT_TRUE(contains(failure_of(run), "violated the invariant"));
}

TEST_F(KitReentrancy, WaitingComponentCannotCatchAnExceptionThrownOnAnotherHost) {
    cluster_.every(c_, 1s, [&] {
        try {
            (void)at_c_.await(at_c_.ask(at_a_.id(), "throw"));
        } catch (const std::exception&) {
            ADD_FAILURE() << "the exception reached another host";
        }
    });
    at_a_.on_question([](const Question&) { throw std::logic_error("from a"); });
    EXPECT_THROW(cluster_.run_for(10s), std::logic_error);
}

TEST_F(KitReentrancy, InvariantThatThrowsWhileATaskBlocksFailsOncePerRun) {
    bool safe = true;
    int failures = 0;
    cluster_.every(b_, 1s, [&] {
        safe = false;
        cluster_.sleep(b_, 10ms);
    });
    cluster_.add_invariant("is safe", [&] {
        if (safe) return true;
        ++failures;
        throw std::logic_error("unsafe");
    });
    EXPECT_THROW(cluster_.run_for(2s), std::logic_error);
    EXPECT_TRUE(contains(cluster_.timeline(), "FAILED: a callback threw"));
    EXPECT_THROW(cluster_.run_for(2s), std::logic_error);
    EXPECT_EQ(failures, 2);
}

TEST_F(KitReentrancy, DeadlockBetweenTwoHostsFailsWithAnErrorThatNamesBoth) {
    for (Coordinator* host : {&a_, &b_}) {
        cluster_.every(*host, 1s, [host] {
            (void)lock_within(*host, feeder(*host).registry(), "/crane", 30min);
        });
    }
    const std::string failure = failure_of([&] { cluster_.run_for(2s); });
    EXPECT_TRUE(contains(failure, "host a has been unable to continue for 300 s, because host b"));
    EXPECT_TRUE(contains(cluster_.timeline(), "is delayed by a later blocking call of host b"));
}

TEST_F(KitReentrancy, CrashedHostIsNotReportedAsDelayed) {
    cluster_.every(a_, 1s, [&] { cluster_.sleep(a_, 10s); });
    cluster_.every(b_, 2s, [&] { cluster_.sleep(b_, 1s); });
    cluster_.after(2500ms, [&] { cluster_.crash(a_); });
    cluster_.run_for(3s);
    EXPECT_TRUE(contains(cluster_.timeline(), "crashed"));
    EXPECT_FALSE(contains(cluster_.timeline(), "is delayed"));
}

TEST_F(KitReentrancy, PauseDuringABlockingTaskBeginsWhenTheTaskReturns) {
    int cycles = 0;
    cluster_.every(b_, 1s, [&] {
        (void)at_b_.await(at_b_.ask(at_a_.id(), "no answer", 500ms));
        ++cycles;
    });
    cluster_.after(1200ms, [&] { cluster_.pause(b_); });
    cluster_.run_for(5s);
    EXPECT_EQ(cycles, 1);
}

TEST_F(KitReentrancy, GlobalTaskContinuesAfterAnException) {
    int calls = 0;
    cluster_.every(1s, [&] {
        if (++calls == 1) throw std::logic_error("once");
    });
    EXPECT_THROW(cluster_.run_for(5s), std::logic_error);
    cluster_.run_for(2s);
    EXPECT_EQ(calls, 3);
}

TEST(KitBlockingTasks, RandomFaultsCrashBlockedHostsAndLeaveNoClockErrorAfterwards) {
    Cluster cluster{{.seed = 1}};
    int starts = 0;
    for (int i = 0; i < 3; ++i) {
        cluster.add({}, [&](Coordinator& host) {
            ++starts;
            (void)host.join_group("feeder", "A");
            cluster.every(host, 10ms, [&host] { host.dispatch(10ms); });
        });
    }
    cluster.run_with_faults(100s, [] { return true; });
    EXPECT_GT(starts, 3 + 5);
    EXPECT_TRUE(contains(cluster.timeline(), "clock drift"));
    for (const Coordinator& host : cluster.hosts()) {
        EXPECT_EQ(host.get_group("feeder", "A")->action_time_error(), 0ns);
    }
}

TEST(KitBlockingTasks, DoNotReduceTheDowntimeAfterARandomCrashToZero) {
    Cluster cluster{{.seed = 1}};
    Duration crashed_at{};
    std::vector<Duration> downtimes;
    cluster.add({}, [&](Coordinator& host) {
        if (crashed_at > 0s) downtimes.push_back(cluster.now() - crashed_at);
        cluster.make<CallsWhenDestroyed>(host, [&] { crashed_at = cluster.now(); });
        cluster.every(host, 1ms, [&] { cluster.sleep(host, 5s); });
    });
    cluster.run_with_faults(300s, [] { return true; }, {.at_once = 1});
    cluster.power_off(cluster.hosts()[0]);
    ASSERT_GT(downtimes.size(), 3u);
    downtimes.pop_back();  // the end of the run may have shortened the last downtime
    for (const Duration each : downtimes) EXPECT_GT(each, 0s);
}

}  // namespace
}  // namespace quorate::testing
