// Misuse gives an error that names the cause, instead of a hang, a crash or a data race.
#include <thread>

#include "tests/kit/three_hosts.h"

namespace quorate::testing {
namespace {

using KitMisuse = ThreeHosts;

TEST_F(KitMisuse, CallFromAnotherThreadFailsAndAlsoFailsTheNextClusterRun) {
    std::thread([&] {
        EXPECT_TRUE(contains(at_a_.send("x").error().message, "another thread"));
        EXPECT_TRUE(contains(at_a_.await(RequestId{1}).error().message, "another thread"));
        EXPECT_TRUE(contains(a_.join_group("tie", "B").error().message, "another thread"));
        EXPECT_TRUE(contains(failure_of([&] { a_.dispatch(1s); }), "another thread"));
        EXPECT_TRUE(contains(failure_of([&] { cluster_.heal(); }), "another thread"));
    }).join();
    EXPECT_TRUE(contains(failure_of([&] { cluster_.run_for(1s); }), "another thread"));
    std::thread([&] { EXPECT_FALSE(at_a_.am_leader()); }).join();
    EXPECT_TRUE(contains(failure_of([&] { cluster_.run_for(1s); }), "another thread"));
    EXPECT_TRUE(at_a_.await(at_a_.send_ordered("the cluster still works")));
}

TEST_F(KitMisuse, CrashedHostRejectsEveryCallAndLosesItsLeadershipAndLocks) {
    Lock lock(at_a_.registry(), "/crane");
    Mirror mirror(at_a_, "pid", 8);
    lock.acquire();
    ASSERT_TRUE(cluster_.run_until([&] { return lock.held(); }));
    cluster_.crash(a_);
    cluster_.restart(a_);

    const std::string why = "host a crashed: use the Coordinator that cluster.restart() returns";
    EXPECT_TRUE(contains(at_a_.send("x").error().message, why));
    EXPECT_TRUE(contains(at_a_.await(at_a_.registry().create("/x")).error().message, why));
    EXPECT_TRUE(contains(a_.join_group("tie", "B").error().message, why));
    EXPECT_TRUE(contains(a_.leave_group(at_a_).error().message, why));
    EXPECT_TRUE(contains(mirror.problem().value_or(Error{}).message, why));
    EXPECT_TRUE(contains(failure_of([&] { a_.dispatch(1s); }), why));
    EXPECT_TRUE(contains(failure_of([&] { at_a_.next_event(); }), why));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.every(a_, 1s, [] {}); }), why));
    EXPECT_FALSE(at_a_.am_leader());
    EXPECT_FALSE(lock.held());
    EXPECT_EQ(at_a_.registry().session(), Session::lost);
    EXPECT_EQ(a_.get_group("feeder", "A"), nullptr);
}

TEST_F(KitMisuse, PausingCrashingOrElectingACrashedHostFails) {
    cluster_.crash(b_);
    EXPECT_TRUE(contains(failure_of([&] { cluster_.pause(b_); }), "cannot pause host b"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.crash(b_); }), "cannot crash host b"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.elect(b_); }), "cannot elect host b"));
}

TEST_F(KitMisuse, PausedHostCannotWaitOrDispatch) {
    cluster_.pause(b_);
    EXPECT_TRUE(contains(failure_of([&] { (void)at_b_.await(at_b_.sync()); }), "b is paused"));
    EXPECT_TRUE(contains(failure_of([&] { b_.dispatch(1s); }), "b is paused"));
    EXPECT_TRUE(contains(failure_of([&] { b_.dispatch(); }), "b is paused"));
}

TEST_F(KitMisuse, BusyWaitFails) {
    const auto spin = [&] {
        while (!at_b_.am_leader()) {
        }
    };
    EXPECT_TRUE(contains(failure_of(spin), "busy-waiting"));
}

TEST(KitLimits, EndlessEventLoopFailsAtTheTimeLimit) {
    Cluster cluster{{.time_limit = 1min}};
    const auto main_loop = [](Coordinator& host) {
        while (true) host.dispatch(10ms);
    };
    EXPECT_TRUE(contains(failure_of([&] { cluster.add({}, main_loop); }), "time limit of 60 s"));
}

TEST_F(KitMisuse, RunningTheClusterFromAHandlerOrAWaitConditionFails) {
    at_b_.on_message([&](const Message&) { cluster_.run_for(1s); });
    at_a_.send("run");
    EXPECT_TRUE(contains(failure_of([&] { cluster_.run_for(1s); }), "from a handler"));
    const auto waits = [&] { return at_a_.await(at_a_.sync()).ok(); };
    EXPECT_TRUE(contains(failure_of([&] { (void)cluster_.run_until(waits); }), "must not wait"));
}

TEST_F(KitMisuse, SocketsAndDescriptorsAreNotAvailable) {
    EXPECT_TRUE(contains(failure_of([&] { a_.descriptor(); }), "descriptor() is not available"));
    EXPECT_TRUE(contains(failure_of([&] { at_a_.descriptor(); }), "descriptor() is not available"));
    EXPECT_EQ(a_.serve_registry(at_a_).error().code, ErrorCode::not_permitted);
}

TEST_F(KitMisuse, ErrorMessageIdentifiesTheInvalidArgument) {
    Coordinator real{{}};
    EXPECT_TRUE(contains(failure_of([&] { cluster_.isolate(real); }), "does not belong"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.partition({a_}, {a_, b_}); }), "both sides"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.every(0s, [] {}); }), "invalid period of 0 ms"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.run_for(-1s); }), "invalid time of -1 s"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.after(1s, {}); }), "empty function"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.set_clock_drift(a_, 1); }), "clock drift"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.set_network({.min_delay = 1s}); }), "delay"));
    EXPECT_TRUE(contains(failure_of([&] { cluster_.leader("tie.B"); }), "name one of feeder.A"));
}

TEST_F(KitMisuse, ElectingAnObserverOrAwaitingALeaderWithoutAQuorumFails) {
    Coordinator& observer = add("observer", {.role = Role::observer});
    EXPECT_TRUE(contains(failure_of([&] { cluster_.elect(observer); }), "cannot make host"));
    cluster_.pause(a_);
    cluster_.pause(b_);
    EXPECT_TRUE(contains(failure_of([&] { cluster_.run_until_leader(); }), "no stable leader"));
}

}  // namespace
}  // namespace quorate::testing
