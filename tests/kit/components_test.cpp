// Tests that each part of the public API works on a simulated host.
#include <filesystem>

#include "quorate/recipes/adverts.h"
#include "quorate/recipes/lease.h"
#include "quorate/recipes/lock_within.h"
#include "quorate/recipes/servers.h"
#include "tests/kit/three_hosts.h"

namespace quorate::testing {
namespace {

using KitComponents = ThreeHosts;

TEST_F(KitComponents, AwaitRunsTheOtherHostsButNotItsOwnHandlers) {
    int own_messages = 0;
    at_a_.on_message([&](const Message&) { ++own_messages; });
    at_b_.on_question([&](const Question& asked) { at_b_.answer(asked.question, "230 V"); });
    ASSERT_TRUE(at_a_.await(at_a_.send_ordered("first")));
    const auto answer = at_a_.await(at_a_.ask(at_b_.id(), "voltage?"));
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->data.view(), "230 V");
    EXPECT_EQ(own_messages, 0);
    cluster_.run_for(0s);
    EXPECT_EQ(own_messages, 1);
}

TEST_F(KitComponents, HandlersOfSeveralHostsMayAwaitAtOnce) {
    int written = 0;
    for (Group* group : {&at_a_, &at_b_, &at_c_}) {
        group->on_message([&written, group](const Message&) {
            written += group->await(group->registry().create("/" + group->id().hex())) ? 1 : 0;
        });
    }
    at_a_.send("write");
    EXPECT_TRUE(cluster_.run_until([&] { return written == 3; }, 100ms));
}

TEST_F(KitComponents, DispatchWaitsInVirtualTime) {
    cluster_.run_for(1s);
    const Duration start = cluster_.now();
    EXPECT_EQ(b_.dispatch(10s), 0u);
    EXPECT_EQ(cluster_.now() - start, 10s);
    cluster_.after(2s, [&] { at_a_.send("late"); });
    EXPECT_EQ(b_.dispatch(10s), 1u);
    EXPECT_LT(cluster_.now() - start, 12s + 1ms);
}

TEST_F(KitComponents, RegistryReadsSeeAnotherMembersWriteWithoutAWatch) {
    at_a_.registry().create("/x");
    EXPECT_TRUE(cluster_.run_until([&] { return at_b_.registry().find("/x").exists(); }, 100ms));
    EXPECT_FALSE(cluster_.run_until([&] { return at_b_.registry().find("/y").exists(); }, 2s));
    EXPECT_TRUE(contains(cluster_.timeline(), "run_until() timed out after 2 s"));
}

TEST_F(KitComponents, InPullModeEventsStayQueuedUntilTheComponentReadsThem) {
    at_b_.pull_events();
    at_a_.send("kept");
    cluster_.run_for(1s);
    const std::optional<Event> event = at_b_.next_event();
    ASSERT_TRUE(event && std::holds_alternative<Message>(*event));
    EXPECT_EQ(std::get<Message>(*event).data.view(), "kept");
}

TEST_F(KitComponents, ActuatorsRunAtTheAgreedTimeEvenIfTheComponentHangs) {
    std::vector<Duration> times;
    for (Group* group : {&at_a_, &at_b_, &at_c_}) {
        group->on_vote_request([group](const VoteRequest& r) { group->send_vote(r.poll, true); });
        group->set_actuator([&](const ActionDue&) { times.push_back(cluster_.now()); });
    }
    const Duration due = cluster_.now() + 2s;
    at_b_.request_action("close", at_b_.action_time() + 2s);
    cluster_.run_for(1s);
    cluster_.hang(c_);
    cluster_.run_for(2s);
    EXPECT_EQ(times, std::vector<Duration>(3, due));
}

TEST_F(KitComponents, LockPassesToTheNextContenderWhenItsHolderIsIsolated) {
    Lock first(at_b_.registry(), "/crane");
    Lock second(at_c_.registry(), "/crane");
    cluster_.add_invariant("one holder", [&] { return !(first.held() && second.held()); });
    first.acquire();
    ASSERT_TRUE(cluster_.run_until([&] { return first.held(); }));
    second.acquire();
    cluster_.run_for(5s);
    EXPECT_FALSE(second.held());
    cluster_.isolate(b_);
    EXPECT_TRUE(cluster_.run_until([&] { return second.held(); }));
}

TEST_F(KitComponents, RecipesMeasureTheirTimeoutsInVirtualTime) {
    const auto held = lock_within(a_, at_a_.registry(), "/crane", 1s);
    ASSERT_TRUE(held);
    const Duration start = cluster_.now();
    EXPECT_EQ(lock_within(b_, at_b_.registry(), "/crane", 20s).error().code, ErrorCode::timeout);
    EXPECT_FALSE(discover(b_, at_b_, "printer", 10s));
    EXPECT_EQ(cluster_.now() - start, 30s);

    Lease lease;
    Lease::take(at_c_.registry(), "/leases", {.holder = "c", .length = 1min},
                [&](const Result<Lease>& taken) { lease = *taken; });
    ASSERT_TRUE(cluster_.run_until([&] { return lease.held(); }));
    cluster_.run_for(59s);
    EXPECT_TRUE(lease.held());
    cluster_.run_for(1s);
    EXPECT_FALSE(lease.held());
}

TEST_F(KitComponents, RecipesUseTheAddressAndProcessIdOfTheSimulatedHost) {
    const Presence on_a = register_server(at_a_.registry(), "/web", ":8080");
    const Presence on_b = register_server(at_b_.registry(), "/web", ":8080");
    const Registry& registry = at_c_.registry();
    ASSERT_TRUE(cluster_.run_until([&] { return registry.find("/web").children().size() == 2; }));
    EXPECT_EQ(properties_of(registry.find("/web/10.0.0.1:8080"))["pid"], "5000000");
    EXPECT_EQ(properties_of(registry.find("/web/10.0.0.2:8080"))["pid"], "5000001");

    EXPECT_EQ(*advertise(at_b_, "light"), "10.0.0.2:49152");
    Group& restarted = feeder(cluster_.restart(b_));
    EXPECT_EQ(*advertise(restarted, "light"), "10.0.0.2:49153");
    EXPECT_EQ(restarted.registry().process_id(), 5'000'003);
    EXPECT_EQ(advertise(at_b_, "light").error().code, ErrorCode::left);
}

TEST_F(KitComponents, HostAddressFillsInOnlyAMissingHostOrPort) {
    const Registry& registry = at_c_.registry();
    for (const char* part : {"80", ":80", "0.0.0.0:80", "[::]:80", "192.168.*:80"}) {
        EXPECT_EQ(*registry.host_address(part), "10.0.0.3:80") << part;
    }
    EXPECT_EQ(*registry.host_address("pi-7"), "pi-7:49152");
    EXPECT_EQ(registry.host_address("70000").error().code, ErrorCode::bad_argument);
}

TEST_F(KitComponents, LeaseEndIsATimeOnTheHostClock) {
    const Duration left = at_a_.status().lease_until - a_.host_clock().now();
    EXPECT_GT(left, 0s);
    EXPECT_LT(left, Timing{}.election_min);
}

TEST_F(KitComponents, MirrorReportsTheAgeOfItsDataInVirtualTime) {
    Mirror source(at_a_, "pid", 8);
    const Mirror copy(at_b_, "pid", 8);
    const std::array block{std::byte{42}};
    ASSERT_TRUE(cluster_.run_until([&] { return source.publish(block); }));
    cluster_.run_for(5s);
    std::array<std::byte, 1> read{};
    const MirrorInfo info = copy.read(read).value_or(MirrorInfo{});
    EXPECT_EQ(read, block);
    EXPECT_LT(std::chrono::abs(info.age - 5s), 1ms);
}

TEST_F(KitComponents, TaskRunsOncePerPeriodAndCoalescesRunsMissedWhilePaused) {
    int cycles = 0;
    cluster_.every(b_, 1ms, [&] { ++cycles; });
    cluster_.run_for(1s);
    EXPECT_EQ(cycles, 1000);
    cluster_.pause(b_);
    cluster_.run_for(100ms);
    EXPECT_EQ(cycles, 1000);
    cluster_.resume(b_);
    cluster_.run_for(10ms);
    EXPECT_EQ(cycles, 1011);
    cluster_.crash(b_);
    cluster_.run_for(10ms);
    EXPECT_EQ(cycles, 1011);
}

TEST_F(KitComponents, TaskMayDispatchWithATimeout) {
    int cycles = 0;
    int plant_steps = 0;
    cluster_.every(b_, 10ms, [&] {
        b_.dispatch(4ms);
        ++cycles;
    });
    cluster_.every(1ms, [&] { ++plant_steps; });
    cluster_.run_for(1005ms);
    EXPECT_EQ(cycles, 100);
    EXPECT_EQ(plant_steps, 1005);
}

TEST_F(KitComponents, GroupCanBeLeftAndJoinedAgain) {
    bool left = false;
    at_c_.on_left([&](const Left&) { left = true; });
    c_.leave_group(at_c_);
    ASSERT_TRUE(cluster_.run_until([&] { return left && at_a_.size() == 2; }));
    ASSERT_TRUE(c_.join_group("feeder", "A"));
    cluster_.run_until_leader();
    EXPECT_EQ(at_a_.size(), 3u);
}

TEST_F(KitComponents, GroupsOfOneHostAreIndependent) {
    for (Coordinator& host : cluster_.hosts()) {
        ASSERT_TRUE(host.join_group("tie", "B"));
        ASSERT_TRUE(host.join_group("chat", "C", {.kind = Kind::membership}));
    }
    cluster_.elect(c_, "tie.B");
    EXPECT_EQ(cluster_.leader("feeder.A"), &a_);
    EXPECT_EQ(cluster_.leader("tie.B"), &c_);
    EXPECT_EQ(b_.get_group("chat", "C")->size(), 3u);
    EXPECT_EQ(at_a_.metrics().dropped, decltype(GroupMetrics::dropped){});
}

std::ptrdiff_t entries_of(const char* folder) {
    return std::distance(std::filesystem::directory_iterator(folder), {});
}

TEST(Kit, OpensNoDescriptorAndStartsNoThread) {
    const auto before = std::pair(entries_of("/proc/self/fd"), entries_of("/proc/self/task"));
    Cluster cluster{{.seed = 1}};
    for (int i = 0; i < 3; ++i) {
        CoordinatorOptions options{.listen = "tcp://192.0.2.1:80", .seeds = {"tcp://relay:5601"}};
        options.real_time.group = {.policy = Scheduling::fifo, .priority = 80};
        MemberOptions member = options.member();
        member.data_dir = "/proc/no/such/folder";
        ASSERT_TRUE(cluster.add(options).join_group("feeder", "A", {.durable = true}, member));
    }
    cluster.run_until_leader();
    EXPECT_EQ(std::pair(entries_of("/proc/self/fd"), entries_of("/proc/self/task")), before);
}

TEST(Kit, RunsAGroupWithMoreMembersThanVoters) {
    Cluster cluster{{.seed = 1}};
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.add().join_group("fleet", "A", {.size = 20}));
    Coordinator& first = cluster.run_until_leader();
    EXPECT_EQ(first.get_group("fleet", "A")->size(), 20u);
    cluster.power_off(first);
    EXPECT_NE(&cluster.run_until_leader(), &first);
}

TEST(Kit, HostClockAdvancesByDaysAndStaysReadableAfterTheClusterIsDestroyed) {
    static_assert(std::is_trivially_copyable_v<Lease>);
    HostClock clock;
    {
        Cluster cluster{{.seed = 1, .time_limit = 100h}};
        clock = cluster.add().host_clock();
        const auto start = clock.now();
        cluster.run_for(50h);
        EXPECT_EQ(clock.now() - start, 50h);
    }
    EXPECT_GT(clock.uptime(), 100'000h) << "every lease has expired";
}

TEST(Kit, RunUntilLeaderWaitsForThePreferredMemberButNotForASpare) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Cluster cluster{{.seed = seed}};
        const auto add = [&](std::uint8_t priority) {
            const MemberOptions options{
                .priority = priority, .data_dir = "d", .waits_for_place = true};
            Coordinator& host = cluster.add();
            EXPECT_TRUE(host.join_group("feeder", "A", {.durable = true}, options));
            return &host;
        };
        add(0);
        const Coordinator* const preferred = add(1);
        add(0);
        EXPECT_EQ(&cluster.run_until_leader(), preferred);
        add(0);
        EXPECT_EQ(&cluster.run_until_leader(), preferred);
    }
}

TEST_F(KitComponents, CustomDispatcherRunsTheHandlersAndIsDestroyedWhenItsHostCrashes) {
    bool in_dispatcher = false;
    std::vector<bool> handled_in_dispatcher;
    const auto captured = std::make_shared<int>();
    cluster_.set_dispatcher(b_, [&, captured] {
        in_dispatcher = true;
        b_.dispatch();
        in_dispatcher = false;
    });
    at_b_.on_vote_request([&](const auto&) { handled_in_dispatcher.push_back(in_dispatcher); });
    ASSERT_TRUE(at_a_.request_vote("x"));
    cluster_.run_for(100ms);
    EXPECT_EQ(handled_in_dispatcher, std::vector{true});

    cluster_.crash(b_);
    EXPECT_EQ(captured.use_count(), 1);
    EXPECT_TRUE(contains(failure_of([&] { cluster_.set_dispatcher(b_, [] {}); }), "has ended"));
}

TEST_F(KitComponents, SleepDelaysOnlyTheHandlersOfItsHost) {
    std::string handled;
    at_b_.on_vote_request([&](const auto&) { handled += "b"; });
    at_c_.on_vote_request([&](const auto&) { handled += "c"; });
    ASSERT_TRUE(at_a_.request_vote("x"));
    const Duration start = cluster_.now();
    cluster_.sleep(b_, 100ms);
    EXPECT_EQ(cluster_.now() - start, 100ms);
    EXPECT_EQ(handled, "c");
    cluster_.run_for(0s);
    EXPECT_EQ(handled, "cb");

    cluster_.after(1s, [&] { cluster_.crash(b_); });
    cluster_.sleep(b_, 10s);
    EXPECT_EQ(cluster_.now() - start, 1100ms);
}

}  // namespace
}  // namespace quorate::testing
