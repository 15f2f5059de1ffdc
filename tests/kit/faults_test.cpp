// Tests that each simulated fault has the same effect as the real fault.
#include <algorithm>

#include "tests/kit/three_hosts.h"

namespace quorate::testing {
namespace {

using KitFaults = ThreeHosts;

TEST_F(KitFaults, IsolatedLeaderIsReplacedAndRejoinsAfterHealing) {
    cluster_.isolate(a_);
    EXPECT_NE(&cluster_.run_until_leader(), &a_);
    ASSERT_TRUE(cluster_.run_until([&] { return !at_a_.has_quorum() && at_b_.size() == 2; }));
    cluster_.heal();
    cluster_.run_until_leader();
    EXPECT_EQ(at_a_.size(), 3u);
    EXPECT_EQ(at_b_.size(), 3u);
}

TEST_F(KitFaults, OneWayPartitionBlocksOnlyOneDirection) {
    int at_b = 0;
    int at_c = 0;
    at_b_.on_message_to_member([&](const MessageToMember&) { ++at_b; });
    at_c_.on_message_to_member([&](const MessageToMember&) { ++at_c; });
    const auto exchange = [&] {
        at_b_.send_to_member(at_c_.id(), "to c");
        at_c_.send_to_member(at_b_.id(), "to b");
        cluster_.run_for(100ms);
        return std::pair(at_b, at_c);
    };
    EXPECT_EQ(exchange(), std::pair(1, 1));
    cluster_.partition_one_way({b_}, {c_});
    EXPECT_EQ(exchange(), std::pair(2, 1));
    cluster_.partition({b_}, {c_});
    EXPECT_EQ(exchange(), std::pair(2, 1));
    cluster_.heal();
    EXPECT_EQ(exchange(), std::pair(4, 4));
}

TEST_F(KitFaults, CommitTakesOneRoundTripAtTheConfiguredNetworkDelay) {
    cluster_.set_network({.min_delay = 20ms, .max_delay = 20ms});
    const Duration start = cluster_.now();
    ASSERT_TRUE(at_a_.await(at_a_.send_ordered("slow")));
    EXPECT_GE(cluster_.now() - start, 40ms);
    EXPECT_LT(cluster_.now() - start, 41ms);
}

TEST_F(KitFaults, LossDropsUnorderedMessagesButNoOrderedOnes) {
    int ordered = 0;
    int unordered = 0;
    at_b_.on_message([&](const Message& message) { ++(message.ordered ? ordered : unordered); });
    cluster_.set_network({.lose_one_in = 10});
    for (int i = 0; i < 200; ++i) {
        at_a_.send("maybe");
        at_a_.send_ordered("surely");
        cluster_.run_for(1ms);
    }
    cluster_.run_for(3s);
    EXPECT_EQ(ordered, 200);
    EXPECT_GT(unordered, 150);
    EXPECT_LT(unordered, 200);
}

TEST_F(KitFaults, PausedLeaderWakesUpWithAStaleViewButNoLease) {
    cluster_.pause(a_);
    EXPECT_NE(&cluster_.run_until_leader(), &a_);
    cluster_.resume(a_);
    EXPECT_EQ(at_a_.leader(), at_a_.id());
    EXPECT_FALSE(at_a_.am_leader());
    EXPECT_TRUE(cluster_.run_until([&] { return at_a_.leader() == at_b_.leader(); }));
}

TEST_F(KitFaults, CrashIsDetectedAtOnceAndAPowerCutOnlyByTimeout) {
    const auto time_to_evict = [&] {
        const Duration start = cluster_.now();
        EXPECT_TRUE(cluster_.run_until([&] { return at_a_.size() == 2; }));
        return cluster_.now() - start;
    };
    cluster_.crash(b_);
    EXPECT_LT(time_to_evict(), 100ms);
    cluster_.restart(b_);
    cluster_.run_until_leader();
    cluster_.power_off(b_);
    EXPECT_GT(time_to_evict(), 900ms);
}

TEST_F(KitFaults, StoppedMemberLeavesCleanlyAndRunsNoHandler) {
    std::optional<Departure> reason;
    at_b_.on_member_left([&](const MemberLeft& left) { reason = left.reason; });
    at_a_.on_left([](const Left&) { ADD_FAILURE() << "a destructor runs no handlers"; });
    cluster_.stop(a_);
    EXPECT_NE(&cluster_.run_until_leader(), &a_);
    EXPECT_EQ(reason, Departure::left);
}

TEST_F(KitFaults, HandlerMayCrashItsOwnHost) {
    int handled = 0;
    at_b_.on_message([&](const Message&) {
        ++handled;
        cluster_.crash(b_);
        EXPECT_EQ(at_b_.send("too late").error().code, ErrorCode::left);
    });
    cluster_.hang(b_);
    for (int i = 0; i < 3; ++i) at_a_.send("crash");
    cluster_.run_for(10ms);
    cluster_.resume(b_);
    cluster_.run_for(1s);
    EXPECT_EQ(handled, 1);
}

TEST_F(KitFaults, AwaitEndsWhenItsHostCrashes) {
    cluster_.after(100ms, [&] { cluster_.crash(b_); });
    const auto answer = at_b_.await(at_b_.ask(at_c_.id(), "no answer", 5s));
    ASSERT_FALSE(answer);
    EXPECT_TRUE(contains(answer.error().message, "host b crashed"));
}

TEST_F(KitFaults, DriftChangesTheRateOfAHostsClockAndTasks) {
    int cycles = 0;
    cluster_.set_clock_drift(b_, 0.005);
    cluster_.every(b_, 1ms, [&] { ++cycles; });
    const auto start = b_.host_clock().now();
    cluster_.run_for(10s);
    EXPECT_NEAR(cycles, 10'050, 1);
    EXPECT_LT(std::chrono::abs(b_.host_clock().now() - start - 10'050ms), 20us);
}

TEST_F(KitFaults, MemberWithASteppedClockVotesAgainstAnAction) {
    cluster_.step_clock(c_, 1s);
    std::optional<VoteResult> result;
    at_a_.request_action("close", at_a_.action_time() + 2s, {.kind = Voting::consensus}, {},
                         [&](const VoteResult& decided) { result = decided; });
    ASSERT_TRUE(cluster_.run_until([&] { return result.has_value(); }));
    EXPECT_EQ(result.value_or(VoteResult{}).unsynchronised, std::vector{at_c_.id()});
}

TEST_F(KitFaults, ElectMakesAnyHostLeaderWithoutDeliveringARequestDoneEvent) {
    at_a_.on_request_done([](const RequestDone&) { ADD_FAILURE() << "a made no request"; });
    for (Coordinator* host : {&c_, &b_, &a_}) {
        cluster_.elect(*host);
        EXPECT_TRUE(feeder(*host).am_leader());
    }
}

class KitWatchdog : public ThreeHosts {
protected:
    KitWatchdog() : ThreeHosts({.component_timeout = 100ms}) {}
};

TEST_F(KitWatchdog, IdleComponentKeepsTheLeaseAndAHungOneLosesIt) {
    EXPECT_FALSE(cluster_.run_until([&] { return !at_a_.am_leader(); }, 10s));
    cluster_.hang(a_);
    EXPECT_TRUE(cluster_.run_until([&] { return at_b_.am_leader() || at_c_.am_leader(); }, 1s));
    cluster_.run_for(5s);
    EXPECT_EQ(at_b_.size(), 3u) << "the hung component's member keeps running";
}

TEST_F(KitWatchdog, LongAwaitCountsAsAHang) {
    EXPECT_FALSE(at_a_.await(at_a_.ask(at_b_.id(), "no answer", 1s)));
    EXPECT_FALSE(at_a_.am_leader());
}

/// A durable member with a replicated counter.
class DurableCounter final : public StateMachine {
public:
    explicit DurableCounter(Coordinator& host) : group(join(host)) {}

    std::string apply(std::string_view, const CommandInfo&) override {
        return std::to_string(++value);
    }
    std::string snapshot() const override { return std::to_string(value); }
    void restore(std::string_view snapshot) override { value = std::stoi(std::string(snapshot)); }

    int value = 0;
    Group& group;
    Replicated replicated{group, "counter", *this, {.snapshot_after_bytes = 200}};

private:
    static Group& join(Coordinator& host) {
        return host.join_group("plant", "A", {.durable = true}, {.data_dir = "/var/lib/plant"});
    }
};

class KitDisks : public ::testing::Test {
protected:
    KitDisks() {
        for (int i = 0; i < 3; ++i) {
            cluster_.add({}, [this](Coordinator& host) { cluster_.make<DurableCounter>(host); });
        }
        cluster_.run_until_leader();
    }
    bool all_have(int value) {
        return cluster_.run_until([&] {
            return std::ranges::all_of(cluster_.all<DurableCounter>(), [&](const auto* each) {
                return each->replicated.is_current() && each->value == value;
            });
        });
    }
    DurableCounter& first() { return *cluster_.all<DurableCounter>().front(); }

    Cluster cluster_{{.seed = 1}};
};

TEST_F(KitDisks, CommittedStateSurvivesAPowerCutOfAllHostsUnlessTheDisksAreErased) {
    ASSERT_TRUE(first().group.await(first().replicated.submit("+")));
    const MemberId id = first().group.id();
    for (Coordinator& host : cluster_.hosts()) cluster_.power_off(host);
    EXPECT_TRUE(cluster_.all<DurableCounter>().empty());
    for (Coordinator& host : cluster_.hosts()) cluster_.restart(host);
    EXPECT_TRUE(all_have(1));
    EXPECT_EQ(first().group.id(), id);

    for (Coordinator& host : cluster_.hosts()) cluster_.restart(host, Disk::erased);
    EXPECT_TRUE(all_have(0));
    EXPECT_NE(first().group.id(), id);
}

TEST_F(KitDisks, RandomFaultsLoseNoAcknowledgedCommand) {
    int acknowledged = 0;
    cluster_.every(20ms, [&] {
        for (DurableCounter* each : cluster_.all<DurableCounter>()) {
            each->replicated.submit("+", [&](const RequestDone& done) {
                if (done.ok()) acknowledged = std::max(acknowledged, std::stoi(done.data.str()));
            });
        }
    });
    cluster_.run_with_faults(30s, [&] {
        return std::ranges::count_if(cluster_.all<DurableCounter>(),
                                     [](const auto* each) { return each->group.am_leader(); }) <= 1;
    });
    ASSERT_EQ(cluster_.all<DurableCounter>().size(), 3u) << "crashed hosts were restarted";
    cluster_.run_until_leader();
    EXPECT_GT(acknowledged, 0);
    const int before = acknowledged;
    EXPECT_TRUE(cluster_.run_until([&] { return first().value > before; }));
}

}  // namespace
}  // namespace quorate::testing
