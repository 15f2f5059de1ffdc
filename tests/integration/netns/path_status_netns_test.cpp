// Discovery on two networks, and how the status, the log and the doctor report faulty paths.
#include <gtest/gtest.h>

#include <thread>

#include "network.h"
#include "watch.h"

namespace quorate::netns {
namespace {

using blackbox::Arguments;
using blackbox::Process;

/// Three hosts behind a router. The first two also have two direct links, lan0 and lan1.
class PathStatusOnHosts : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = Network::why_not()) GTEST_SKIP() << *why;
        if (std::system("command -v nft >/dev/null") != 0) GTEST_SKIP() << "nftables is missing";
        network_ = std::make_unique<Network>(3);
        for (const std::size_t lan : {0U, 1U}) {
            const std::string name = interface(lan);
            shell(0, "ip link add " + name + " type veth peer name " + name + " netns " +
                         network_->space(1));
            for (const std::size_t host : {0U, 1U}) {
                shell(host, "ip address add " + address(host, lan) + "/24 dev " + name);
                shell(host, "ip link set " + name + " up");
            }
        }
    }
    static std::string interface(std::size_t lan) { return "lan" + std::to_string(lan); }
    static std::string address(std::size_t host, std::size_t lan) {
        return "10.97." + std::to_string(lan) + "." + std::to_string(host + 1);
    }
    static std::string on_lan(std::size_t host, std::size_t lan) {
        return "tcp://" + address(host, lan) + ":5600";
    }
    std::string routed(std::size_t host) const {
        return "tcp://" + network_->address(host) + ":5600";
    }

    void shell(std::size_t host, const std::string& command) const {
        ASSERT_EQ(std::system(("ip netns exec " + network_->space(host) + " " + command).c_str()),
                  0);
    }
    /// Starts a member with timeouts long enough not to expire on a loaded machine.
    void start(std::size_t host, Arguments arguments) {
        arguments.insert(arguments.begin(),
                         {"member", "--group", "test.A", "--trust-network", "--json", "--log",
                          "net=warning", "--name", "m" + std::to_string(host), "--election-min-ms",
                          "1000", "--election-max-ms", "2000", "--peer-timeout-ms", "30000"});
        members_.push_back(std::make_unique<Process>(arguments, network_->space(host)));
    }
    /// Starts three members on the routed network, of which m0 will lead.
    void start_three() {
        for (const std::size_t host : {0U, 1U, 2U}) {
            start(host, {"--size", "3", "--listen", routed(host), "--seed", routed(0), "--beacon",
                         "off", "--priority", host == 0 ? "1" : "0"});
        }
        for (const auto& member : members_) ASSERT_FALSE(member->await_event("joined").is_null());
    }
    /// Repeats a command on the first host until its output contains `text`.
    testing::AssertionResult prints(const Arguments& arguments, const std::string& text) const {
        const auto deadline = std::chrono::steady_clock::now() + blackbox::patience;
        for (;;) {
            Process process(arguments, network_->space(0));
            std::string output;
            process.await_line([&](const std::string& line) {
                output += line + '\n';
                return false;
            });
            if (process.await_exit() == 0 && output.find(text) != std::string::npos)
                return testing::AssertionSuccess();
            if (std::chrono::steady_clock::now() > deadline)
                return testing::AssertionFailure() << output << process.errors();
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
    }
    void expect_discovery_without(std::size_t dead, const std::string& beacon) {
        shell(1, "ip link set " + interface(dead) + " down");
        for (const std::size_t host : {0U, 1U}) {
            start(host, {"--size", "2", "--beacon", beacon, "--listen", "tcp://0.0.0.0:5600",
                         "--advertise", on_lan(host, 0), "--also-advertise", on_lan(host, 1)});
        }
        for (const auto& member : members_) ASSERT_FALSE(member->await_event("joined").is_null());
        const Arguments status{"status", "--connect", "tcp://127.0.0.1:5600"};
        EXPECT_TRUE(prints(status, on_lan(1, 1 - dead) + ": up, round trip"));
        EXPECT_TRUE(prints(status, on_lan(1, dead) + ": down"));
        EXPECT_TRUE(members_[0]->await_error(on_lan(1, dead) + " is down"));
        shell(1, "ip link set " + interface(dead) + " up");
        EXPECT_TRUE(prints(status, on_lan(1, dead) + ": up"));
    }

    std::unique_ptr<Network> network_;
    std::vector<std::unique_ptr<Process>> members_;
};

TEST_F(PathStatusOnHosts, MembersDiscoverEachOtherByMulticastWhileTheFirstNetworkIsDown) {
    expect_discovery_without(0, "239.192.7.7:17670");
}

TEST_F(PathStatusOnHosts, MembersDiscoverEachOtherByBroadcastWhileTheFirstNetworkIsDown) {
    expect_discovery_without(0, "255.255.255.255:17670");
}

TEST_F(PathStatusOnHosts, MembersDiscoverEachOtherWhileTheSecondNetworkIsDown) {
    expect_discovery_without(1, "239.192.7.7:17670");
}

TEST_F(PathStatusOnHosts, StatusFindsAMemberWhoseFirstNetworkIsDown) {
    const std::string beacon = "239.192.7.7:17670";
    shell(1, "ip link set lan0 down");
    start(1, {"--size", "1", "--beacon", beacon, "--listen", "tcp://0.0.0.0:5600", "--advertise",
              on_lan(1, 0), "--also-advertise", on_lan(1, 1)});
    EXPECT_TRUE(prints({"status", "--group", "test.A", "--beacon", beacon}, "m1"));
}

TEST_F(PathStatusOnHosts, TheLeadersStatusShowsAPartitionBetweenTwoFollowers) {
    start_three();
    const Arguments status{"status", "--connect", routed(0)};
    ASSERT_TRUE(prints(status, "holds the lease"));
    network_->silence(1, 2);
    network_->silence(2, 1);
    EXPECT_TRUE(prints(status, "from m1 to m2 at " + routed(2) + " is down"));
}

TEST_F(PathStatusOnHosts, StatusAndDoctorReportBlockedUdp) {
    shell(1,
          "nft 'table inet wall { chain in { type filter hook input priority 0; udp dport 5600 "
          "drop; }; }'");
    start_three();
    EXPECT_TRUE(prints({"status", "--connect", routed(0)}, routed(1) + ": tcp_only"));
    EXPECT_TRUE(prints({"doctor", "--listen", "tcp://" + network_->address(0) + ":0", "--beacon",
                        "off", "--seed", routed(0), "--seed", routed(1)},
                       "warning  paths: UDP is blocked from m"));
}

TEST_F(PathStatusOnHosts, DoctorChecksTheAlsoAdvertiseEndpoints) {
    const auto doctor = [](const std::string& further, const std::string& beacon = "off") {
        return Arguments{"doctor",   "--listen", "tcp://0.0.0.0:5600", "--advertise", on_lan(0, 0),
                         "--beacon", beacon,     "--also-advertise",   further};
    };
    EXPECT_TRUE(prints(doctor(on_lan(0, 1)), "ok  also_advertise"));
    EXPECT_TRUE(prints(doctor(on_lan(0, 1), "10.97.0.255:17670"), "reaches only one network"));
    EXPECT_TRUE(prints(doctor(on_lan(1, 1)), "no interface of this host has that address"));
    EXPECT_TRUE(prints(doctor("tcp://" + address(0, 1) + ":5601"), "listens on another port"));
    shell(0, "ip link set lan1 down");
    EXPECT_TRUE(prints(doctor(on_lan(0, 1)), "lan1 is down"));
}

}  // namespace
}  // namespace quorate::netns
