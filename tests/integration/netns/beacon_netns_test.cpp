// The beacon between hosts: on the interface that was named members meet, on another they don't,
// and the doctor says so.
#include <gtest/gtest.h>

#include <sstream>

#include "network.h"
#include "watch.h"

namespace quorate::netns {
namespace {

using blackbox::Arguments;
using blackbox::Duration;
using blackbox::Json;
using blackbox::Process;

/// Two hosts, each with eth0 to the router, which hands on no multicast, and a cable between them.
class BeaconBetweenHosts : public testing::TestWithParam<const char*> {
protected:
    void SetUp() override {
        if (const auto why = Network::why_not()) GTEST_SKIP() << *why;
        network_ = std::make_unique<Network>(2);
        network_->join_by_cable(0, 1, "cable");
    }
    Arguments options(std::size_t host, const std::string& interface) const {
        return {"--listen",
                "tcp://" + network_->address(host) + ":5600",
                "--beacon",
                GetParam(),
                "--beacon-interface",
                interface,
                "--size=2",
                "--trust-network",
                "--json"};
    }
    std::unique_ptr<Process> member(std::size_t host, const std::string& interface) const {
        Arguments arguments{"member", "--group", "test.A"};
        const Arguments more = options(host, interface);
        arguments.insert(arguments.end(), more.begin(), more.end());
        return std::make_unique<Process>(arguments, network_->space(host));
    }
    std::unique_ptr<Process> doctor(std::size_t host, const std::string& interface) const {
        Arguments arguments{"doctor", "--expect", "1"};
        const Arguments more = options(host, interface);
        arguments.insert(arguments.end(), more.begin(), more.end());
        return std::make_unique<Process>(arguments, network_->space(host));
    }
    /// What a doctor found in one check, at its end.
    static Json finding(Process& doctor, const std::string& check) {
        return doctor.await([&](const Json& json) { return json["check"] == check; });
    }
    /// What is not well, up to its end, in words.
    static std::string failures(Process& doctor) {
        std::string all;
        doctor.await([&](const Json& json) {
            if (json["verdict"] == "failed") all += json.dump() + "\n";
            return false;
        });
        return all;
    }

    std::unique_ptr<Network> network_;
};

TEST_P(BeaconBetweenHosts, members_meet_on_the_interface_that_they_name) {
    const auto one = member(0, "cable");
    const auto other = member(1, "cable");
    EXPECT_FALSE(one->await_event("joined").is_null());
    EXPECT_FALSE(other->await_event("joined").is_null());
}

TEST_P(BeaconBetweenHosts, members_on_another_interface_do_not_meet) {
    const auto one = member(0, "cable");
    const auto other = member(1, "eth0");
    ASSERT_FALSE(one->await_event("started").is_null());
    // That it doesn't happen takes a while to see: members that hear each other take 50 ms.
    EXPECT_TRUE(one->await_event("joined", Duration(2000)).is_null());
}

TEST_P(BeaconBetweenHosts, doctors_on_both_hosts_hear_each_other) {
    const auto one = doctor(0, "cable");
    const auto other = doctor(1, "cable");
    for (Process* each : {one.get(), other.get()}) {
        EXPECT_EQ(failures(*each), "");
        EXPECT_EQ(each->await_exit(), 0);
    }
}

TEST_P(BeaconBetweenHosts, a_doctor_says_where_nothing_gets_across) {
    const auto one = doctor(0, "eth0");
    const auto other = doctor(1, "eth0");
    for (Process* each : {one.get(), other.get()}) {
        const Json others = finding(*each, "beacon_others");
        EXPECT_EQ(others["verdict"], "failed") << others;
        EXPECT_NE(others["why"].get<std::string>().find("multicast"), std::string::npos);
        EXPECT_EQ(each->await_exit(), 1);
    }
}

std::string kind_of(const testing::TestParamInfo<const char*>& beacon) {
    const std::string address = beacon.param;
    if (address[0] == '[') return "ipv6_multicast";
    if (address.starts_with("10.")) return "broadcast_of_the_network";
    return address.starts_with("239.") ? "multicast" : "broadcast";
}

INSTANTIATE_TEST_SUITE_P(Each, BeaconBetweenHosts,
                         testing::Values("239.192.7.7:17670", "[ff02::7:7]:17670",
                                         "255.255.255.255:17670"),
                         kind_of);

/// What a doctor says of one host, of which `network` was made unfit before.
struct OneHost : BeaconBetweenHosts {};

TEST_P(OneHost, a_doctor_says_that_the_interface_is_down) {
    ASSERT_EQ(std::system(("ip -n " + network_->space(0) + " link set cable down").c_str()), 0);
    const auto one = doctor(0, "cable");
    const Json interface = finding(*one, "beacon_interface");
    EXPECT_EQ(interface["verdict"], "failed") << interface;
    EXPECT_EQ(one->await_exit(), 1);
}

TEST_P(OneHost, a_doctor_says_that_multicast_is_off) {
    ASSERT_EQ(
        std::system(("ip -n " + network_->space(0) + " link set cable multicast off").c_str()), 0);
    const auto one = doctor(0, "cable");
    const Json interface = finding(*one, "beacon_interface");
    EXPECT_EQ(interface["verdict"], "failed") << interface;
    EXPECT_EQ(one->await_exit(), 1);
}

TEST_P(OneHost, a_doctor_warns_where_the_beacon_and_the_members_go_different_ways) {
    const auto one = doctor(0, "cable");
    EXPECT_EQ(finding(*one, "beacon_interface")["verdict"], "warning");
}

TEST_P(OneHost, a_member_whose_interface_comes_up_later_is_found_then) {
    ASSERT_EQ(std::system(("ip -n " + network_->space(0) + " link set cable down").c_str()), 0);
    const auto one = member(0, "cable");
    const auto other = member(1, "cable");
    ASSERT_FALSE(one->await_event("started").is_null());
    ASSERT_FALSE(other->await_event("started").is_null());
    ASSERT_EQ(std::system(("ip -n " + network_->space(0) + " link set cable up").c_str()), 0);
    EXPECT_FALSE(one->await_event("joined").is_null());
    EXPECT_FALSE(other->await_event("joined").is_null());
}

/// An IPv6 group of one link is on the interface that members listen on, though nobody named it.
TEST_P(OneHost, members_meet_on_the_interface_that_they_listen_on) {
    const auto member_on_cable = [&](std::size_t host) {
        return std::make_unique<Process>(
            Arguments{"member", "--group", "test.A", "--size", "2", "--trust-network", "--json",
                      "--listen", "tcp://" + network_->cable_address(host) + ":5600", "--beacon",
                      "[ff02::7:7]:17670"},
            network_->space(host));
    };
    const auto one = member_on_cable(0);
    const auto other = member_on_cable(1);
    EXPECT_FALSE(one->await_event("joined").is_null());
    EXPECT_FALSE(other->await_event("joined").is_null());
}

INSTANTIATE_TEST_SUITE_P(Each, OneHost, testing::Values("239.192.7.7:17670"), kind_of);

/// Two hosts with a cable between them and nothing else, whose members name no interface.
struct WithoutADefaultRoute : BeaconBetweenHosts {
    void SetUp() override {
        BeaconBetweenHosts::SetUp();
        if (IsSkipped()) return;
        for (const std::size_t host : {0u, 1u}) ip(host, "link delete eth0");
    }
    void ip(std::size_t host, const std::string& command) const {
        ASSERT_EQ(std::system(("ip -n " + network_->space(host) + " " + command).c_str()), 0);
    }
    /// On another network, where nobody is.
    void add_interface(std::size_t host) const {
        ip(host, "link add name office index 2 type veth peer name wall");
        ip(host, "address add 192.168." + std::to_string(host) + ".1/24 dev office");
        ip(host, "link set office up");
        ip(host, "link set wall up");
    }
    std::unique_ptr<Process> start(std::size_t host, Arguments arguments) const {
        arguments.insert(arguments.end(), {"--listen", "tcp://*:5600", "--trust-network",
                                           "--beacon", GetParam(), "--json"});
        return std::make_unique<Process>(arguments, network_->space(host));
    }
    std::unique_ptr<Process> member(std::size_t host, const Arguments& more = {}) const {
        Arguments arguments{"member", "--group", "test.A", "--size", "2"};
        arguments.insert(arguments.end(), more.begin(), more.end());
        return start(host, arguments);
    }
    /// One that tells its address on the cable, whatever else its host has.
    std::unique_ptr<Process> member_on_cable(std::size_t host) const {
        auto started =
            member(host, {"--advertise", "tcp://" + network_->cable_address(host) + ":5600"});
        EXPECT_FALSE(started->await_event("started").is_null());
        return started;
    }
    std::string beacon_problem(std::size_t host) const {
        Process status({"status", "--connect", "tcp://127.0.0.1:5600", "--json"},
                       network_->space(host));
        return status.await([](const Json&) { return true; }).value("beacon_problem", "");
    }
    static void expect_to_meet(Process& one, Process& other) {
        EXPECT_FALSE(one.await_event("joined").is_null());
        EXPECT_FALSE(other.await_event("joined").is_null());
    }
};

TEST_P(WithoutADefaultRoute, members_meet) {
    expect_to_meet(*member(0), *member(1));
}

TEST_P(WithoutADefaultRoute, the_beacon_is_on_every_interface) {
    for (const std::size_t host : {0u, 1u}) add_interface(host);
    expect_to_meet(*member_on_cable(0), *member_on_cable(1));
}

TEST_P(WithoutADefaultRoute, a_member_says_that_it_has_no_network_until_it_has_one) {
    ip(0, "link set cable down");
    const auto one = member_on_cable(0);
    const auto other = member_on_cable(1);
    const char* const cause = std::string(GetParam()).starts_with("10.")
                                  ? "no interface is on that network"
                                  : "no suitable network interface";
    EXPECT_NE(beacon_problem(0).find(cause), std::string::npos) << beacon_problem(0);
    ip(0, "link set cable up");
    expect_to_meet(*one, *other);
    // It may hear before it can send: a new IPv6 address is tried out first.
    const auto deadline = std::chrono::steady_clock::now() + blackbox::patience;
    while (!beacon_problem(0).empty()) ASSERT_LT(std::chrono::steady_clock::now(), deadline);
}

TEST_P(WithoutADefaultRoute, the_beacon_takes_an_interface_that_is_plugged_in_later) {
    for (const std::size_t host : {0u, 1u}) add_interface(host);
    ip(0, "link delete cable");
    const auto one = member_on_cable(0);
    const auto other = member_on_cable(1);
    network_->join_by_cable(0, 1, "cable");
    expect_to_meet(*one, *other);
}

INSTANTIATE_TEST_SUITE_P(Each, WithoutADefaultRoute,
                         testing::Values("239.192.7.7:17670", "[ff02::7:7]:17670",
                                         "255.255.255.255:17670", "10.98.0.255:17670"),
                         kind_of);

/// Each host's first address is on a network of its own.
struct OnTwoNetworks : WithoutADefaultRoute {
    void SetUp() override {
        WithoutADefaultRoute::SetUp();
        if (IsSkipped()) return;
        for (const std::size_t host : {0u, 1u}) add_interface(host);
    }
};

TEST_P(OnTwoNetworks, members_tell_their_address_where_they_hear_each_other) {
    const auto one = member(0);
    ASSERT_EQ(one->await_event("started")["endpoint"], "tcp://192.168.0.1:5600");
    expect_to_meet(*one, *member(1));
}

TEST_P(OnTwoNetworks, doctors_do_as_members_would) {
    const auto one = start(0, {"doctor", "--expect", "1"});
    const auto other = start(1, {"doctor", "--expect", "1"});
    for (Process* each : {one.get(), other.get()}) {
        const Json way_in = finding(*each, "tcp_in");
        EXPECT_EQ(way_in["verdict"], "ok") << way_in;
        EXPECT_NE(way_in.dump().find("inbound TCP to tcp://10.98.0."), std::string::npos) << way_in;
        EXPECT_EQ(each->await_exit(), 0);
    }
}

INSTANTIATE_TEST_SUITE_P(Each, OnTwoNetworks,
                         testing::Values("239.192.7.7:17670", "255.255.255.255:17670"), kind_of);

struct AnotherAddress : WithoutADefaultRoute {};

/// The member tells the address that its host is going to get: it is the beacon that is looked at.
TEST_P(AnotherAddress, the_beacon_goes_on_saying_and_hearing) {
    const auto one = member(0, {"--advertise", "tcp://10.98.0.77:5600"});
    ASSERT_FALSE(one->await_event("started").is_null());
    ip(0, "address delete 10.98.0.1/24 dev cable");
    ip(0, "address add 10.98.0.77/24 dev cable");
    const auto doctor = start(1, {"doctor", "--expect", "1"});
    EXPECT_EQ(finding(*doctor, "beacon_others")["verdict"], "ok");
    doctor->await_exit();
    // From here on nobody hears it: they meet only if it hears the other one.
    const std::string deaf = "ip netns exec " + network_->space(1) +
                             " nft 'table inet wall { chain in { type filter hook input priority 0;"
                             " udp dport 17670 drop; }; }'";
    if (std::system(deaf.c_str()) != 0) GTEST_SKIP() << "nftables can't be had";
    expect_to_meet(*one, *member(1));
}

INSTANTIATE_TEST_SUITE_P(Each, AnotherAddress,
                         testing::Values("239.192.7.7:17670", "255.255.255.255:17670",
                                         "10.98.0.255:17670"),
                         kind_of);

}  // namespace
}  // namespace quorate::netns
