// A standby group on three hosts keeps the operator's maintenance orders through a network outage.
#include <array>

#include "network.h"
#include "shell.h"

namespace quorate::blackbox {
namespace {

class RunOutage : public testing::Test {
protected:
    enum Host : std::size_t { anna, bert, third };

    void SetUp() override {
        if (const auto why = netns::Network::why_not()) GTEST_SKIP() << *why;
        network.emplace(3);
        start(third);
        start(anna);
        ASSERT_FALSE(program_event(*members[anna], "active").is_null());
        start(bert);
        ASSERT_TRUE(eventually([&] { return redundancy(bert) == "good"; }));
    }
    void start(Host host) {
        constexpr std::array commands{"run --name anna --priority 2", "run --name bert",
                                      "member --hold"};
        members[host].emplace(
            on(host, commands[host] +
                         std::string(" --group test.A --size 3 --trust-network --beacon off --json "
                                     "--election-min-ms 400 --election-max-ms 500 "
                                     "--peer-timeout-ms 2000 --refound-after-ms 500 --listen ") +
                         endpoint(host) + " --seed " + endpoint(third) +
                         (host == third ? "" : " -- sleep 1000")));
    }
    std::string endpoint(Host host) const { return "tcp://" + network->address(host) + ":5600"; }
    Process::Program on(Host host, const std::string& command) const {
        return shell("exec ip netns exec " + network->space(host) + " $quorate " + command);
    }
    std::string redundancy(Host host) const {
        const Json status =
            Process(on(host, "status --json --connect " + endpoint(host))).await([](const Json&) {
                return true;
            });
        return status.is_object() ? status.value("/standby/redundancy"_json_pointer, "") : "";
    }
    void order_maintenance(const std::string& name) const {
        Process order(on(bert, "maintenance on " + name + " --absent --connect " + endpoint(bert)));
        EXPECT_EQ(order.await_exit(), 0) << order.errors();
    }
    /// Puts member anna into maintenance while it is partitioned, and then isolates every host.
    void cut_after_an_order_that_anna_misses() {
        network->part({{anna}, {bert, third}});
        ASSERT_FALSE(program_event(*members[anna], "ended").is_null());
        ASSERT_FALSE(program_event(*members[bert], "active").is_null());
        order_maintenance("anna");
        network->part({{anna}, {bert}, {third}});
        ASSERT_FALSE(members[bert]->await_event("quorum_lost").is_null());
    }
    /// Waits until anna is active, and checks that this took at least 2 s from the event `reset`.
    void expect_wait_for_orders(const Json& reset) {
        const Json active = program_event(*members[anna], "active");
        ASSERT_FALSE(reset.is_null() || active.is_null());
        EXPECT_GE(active["t_ns"].get<std::int64_t>() - reset["t_ns"].get<std::int64_t>(),
                  2'000'000'000);
    }

    std::optional<netns::Network> network;
    std::array<std::optional<Process>, 3> members;
};

TEST_F(RunOutage, MaintenancePersistsIfTheMemberThatMissedTheOrderReconnectsFirst) {
    cut_after_an_order_that_anna_misses();
    EXPECT_TRUE(members[bert]->await_event("group_reset", Duration(2000)).is_null());
    for (const Host host : {anna, bert, third}) EXPECT_EQ(redundancy(host), "down");
    network->part({{anna, third}, {bert}});
    ASSERT_FALSE(members[anna]->await_event("leader_elected").is_null());
    network->heal();
    EXPECT_FALSE(program_event(*members[bert], "active").is_null());
    EXPECT_TRUE(program_event(*members[anna], "started", Duration(1000)).is_null());
}

TEST_F(RunOutage, MaintenancePersistsIfAllLinksRecoverAtOnce) {
    cut_after_an_order_that_anna_misses();
    EXPECT_TRUE(members[bert]->await_event("group_reset", Duration(2000)).is_null());
    network->heal();
    EXPECT_FALSE(program_event(*members[bert], "active").is_null());
    EXPECT_TRUE(program_event(*members[anna], "started", Duration(1000)).is_null());
}

TEST_F(RunOutage, AReconnectingMemberRestoresAMaintenanceOrderLostInAGroupReset) {
    order_maintenance("carl");
    ASSERT_EQ(Process(on(anna, "registry create /synced --connect " + endpoint(anna))).await_exit(),
              0);
    cut_after_an_order_that_anna_misses();
    members[third]->kill();
    start(third);
    network->part({{anna, third}, {bert}});
    Json reset = members[anna]->await_event("group_reset");
    EXPECT_EQ(reset["carries_state"], true);
    // anna first waits for bert, but must then assume that bert is dead.
    expect_wait_for_orders(reset);
    network->heal();
    EXPECT_EQ(members[anna]->await_event("hand_over")["detail"], "maintenance");
    EXPECT_FALSE(program_event(*members[bert], "active").is_null());
}

TEST_F(RunOutage, ClearingAStaleSwitchoverTargetDoesNotEraseALaterMaintenanceOrder) {
    ASSERT_EQ(Process(on(anna, "switchover --to bert --connect " + endpoint(anna))).await_exit(),
              0);
    ASSERT_FALSE(program_event(*members[bert], "active").is_null());
    network->part({{anna}, {bert, third}});
    ASSERT_FALSE(members[bert]->await_event("member_left").is_null());
    order_maintenance("anna");
    network->part({{anna}, {bert}, {third}});
    members[third]->kill();
    start(third);
    network->part({{anna, third}, {bert}});
    ASSERT_FALSE(program_event(*members[anna], "active").is_null());
    ASSERT_TRUE(eventually([&] {
        const std::string get = "registry get /quorate-run/control --connect " + endpoint(anna);
        return Process(on(anna, get + R"( | grep -q '"chosen":""')")).await_exit() == 0;
    }));
    network->heal();
    EXPECT_EQ(members[anna]->await_event("hand_over")["detail"], "maintenance");
}

TEST_F(RunOutage, DelaysActivationAfterAResetEvenIfTheMissingMemberHadLeftCleanly) {
    members[bert]->send_signal(SIGTERM);
    ASSERT_EQ(members[bert]->await_exit(), 0);
    ASSERT_TRUE(eventually([&] { return redundancy(anna) == "degraded"; }));
    ASSERT_FALSE(members[anna]->await_event("member_left").is_null());
    // anna cannot know whether bert restarts and accepts a maintenance order during this partition.
    network->part({{anna}, {bert, third}});
    ASSERT_FALSE(members[anna]->await_event("quorum_lost").is_null());
    members[third]->kill();
    start(third);
    network->heal();
    expect_wait_for_orders(members[anna]->await_event("group_reset"));
}

}  // namespace
}  // namespace quorate::blackbox
