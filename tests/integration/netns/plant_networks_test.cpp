// Real members on one or two LANs that fail, refuse connections, block UDP or have a small MTU.
// QUORATE_FAULTS sets how often the outage tests take down each LAN (default: once).
#include <gtest/gtest.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <deque>
#include <iostream>

#include "bench/lan_group.h"
#include "bench/plant.h"
#include "process.h"

namespace quorate::netns {
namespace {

using namespace std::chrono_literals;
using bench::LanGroup;
using bench::Plant;
using blackbox::Json;

constexpr std::size_t hosts = LanGroup::hosts;
/// The duration of a LAN outage. It exceeds the lease and the longest election timeout of the `wan`
/// profile, which the tests use to tolerate a loaded machine.
constexpr auto outage = 2200ms;

/// Returns the number of outages to inject, which alternate between the two LANs.
std::size_t cuts() {
    const char* rounds = std::getenv("QUORATE_FAULTS");
    return 2 * (rounds == nullptr ? 1 : std::stoul(rounds));
}

class PlantNetworks : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = Lans::why_not()) GTEST_SKIP() << *why;
    }

    void TearDown() override {
        if (HasFailure() && group_)
            std::cerr << "the last paths that were read: " << last_paths_ << '\n';
    }

    void create(bench::LanSettings settings) {
        settings.profile = "wan";
        settings.mirror_ms = 20;
        settings.message_ms = 20;
        settings.bulk_ms = 500;
        if (settings.bulk_bytes == 0) settings.bulk_bytes = 1'000'000;
        group_ = std::make_unique<LanGroup>(settings);
    }

    Lans& lans() { return group_->lans(); }

    void await_path(std::size_t from, std::size_t to, std::size_t lan, const std::string& state) {
        const std::string wanted = Lans::endpoint(to, lan) + '=' + state;
        Plant::await("host " + std::to_string(from) + " to report " + wanted, [&] {
            last_paths_ = group_->query(from, "paths");
            return last_paths_.find(wanted) != std::string::npos;
        });
    }

    void await_lan(std::size_t lan, const std::string& state) {
        for (std::size_t from = 0; from < hosts; ++from) {
            await_path(from, (from + 1) % hosts, lan, state);
            await_path(from, (from + 2) % hosts, lan, state);
        }
    }

    /// Forms the group, waits until all network paths are up, and starts the load. Returns the
    /// leader's host.
    std::size_t start_healthy() {
        const std::size_t leader = group_->form();
        for (std::size_t lan = 0; lan < lans().size(); ++lan) await_lan(lan, "up");
        group_->start_load();
        return leader;
    }

    /// Waits until each member has completed as many commits as it requests during an `outage`.
    void await_commits() {
        const auto commits = [&](std::size_t host) {
            return std::ssize(bench::Samples::parse(group_->query(host, "series committed")));
        };
        const std::array before{commits(0), commits(1), commits(2)};
        for (std::size_t host = 0; host < hosts; ++host) {
            Plant::await("commits of host " + std::to_string(host),
                         [&] { return commits(host) - before[host] >= outage / 50ms; });
        }
    }

    /// Stops the load, and checks that no component has noticed a fault.
    void expect_undisturbed() {
        group_->stop_load();
        const LanGroup::Backlog left = group_->drain(20s);
        EXPECT_EQ(left.requests, 0);
        EXPECT_EQ(left.messages, 0);
        EXPECT_FALSE(group_->times("received").empty());
        EXPECT_EQ(group_->lease_gaps().size(), 0U);
        for (const char* series : {"failed", "elected", "departed"}) {
            for (const std::int64_t at : group_->times(series)) {
                ADD_FAILURE() << series << ' ' << (at - group_->load_interval().begin) / 1000
                              << " us after the load began";
            }
        }
    }

    /// Counts the packets that arrive at `host` and satisfy the nft expression `match`.
    void count(std::size_t host, const std::string& counter, const std::string& match) {
        lans().run(host, "nft 'table ip test { counter " + counter +
                             " {}; chain arrivals { type filter hook prerouting priority -500; " +
                             match + " counter name " + counter + "; }; }'");
    }

    std::uint64_t counted(std::size_t host, const std::string& counter) {
        const std::string text = lans().run(host, "nft list counter ip test " + counter);
        const std::string label = "packets ";
        return std::stoull(text.substr(text.find(label) + label.size()));
    }

    std::unique_ptr<LanGroup> group_;
    std::string last_paths_;
};

TEST_F(PlantNetworks, StandbyPairStaysActiveWhileLossyLansFailInTurn) {
    Lans network(hosts, 2);
    std::deque<blackbox::Process> members;
    const auto start = [&](blackbox::Arguments arguments) -> blackbox::Process& {
        const std::size_t host = members.size();
        arguments.insert(
            arguments.begin() + 1,
            {"--group=plant.A", "--size=3", "--trust-network", "--json", "--profile=wan",
             "--beacon=off", "--listen=tcp://0.0.0.0:5600",
             "--advertise=" + Lans::endpoint(host, 0),
             "--also-advertise=" + Lans::endpoint(host, 1), "--seed=" + Lans::endpoint(0, 0)});
        return members.emplace_back(arguments, network.space(host));
    };
    const auto is_program = [](const Json& event) { return event["event"] == "program"; };
    const auto is_active = [&](const Json& event) {
        return is_program(event) && event["state"] == "active";
    };
    blackbox::Process& active = start({"run", "--", "sleep", "infinity"});
    start({"member", "--role=witness"});
    ASSERT_NE(active.await(is_active), nullptr);
    blackbox::Process& standby = start({"run", "--", "sleep", "infinity"});
    ASSERT_NE(active.await([](const Json& event) { return event.value("may_fail", 0) == 1; }),
              nullptr);

    const auto is_disturbance = [&](const Json& event) {
        return is_program(event) || event["event"] == "lease" || event["event"] == "member_left";
    };
    const std::string loss = Lans::random_loss(5);
    for (std::size_t cut = 0; cut < cuts(); ++cut) {
        network.drop({loss});
        ASSERT_EQ(active.await(is_disturbance, outage), nullptr) << "before cut " << cut;
        network.drop({loss, Lans::whole_lan(cut % 2)});
        ASSERT_EQ(active.await(is_disturbance, outage), nullptr) << "during cut " << cut;
    }
    ASSERT_EQ(standby.await(is_active, 10ms), nullptr);
    active.send_signal(SIGTERM);
    EXPECT_NE(standby.await(is_active), nullptr) << "a switch-over works on the remaining LAN";
    standby.send_signal(SIGTERM);
    EXPECT_EQ(active.await_exit(), 0);
    EXPECT_EQ(standby.await_exit(), 0);
}

TEST_F(PlantNetworks, LosesNoMessageWhenALanDropsEverything) {
    create({.lans = 2, .keys = true});
    start_healthy();
    for (std::size_t cut = 0; cut < cuts(); ++cut) {
        lans().drop({});
        await_lan(1 - cut % 2, "up");
        lans().drop({Lans::whole_lan(cut % 2)});
        await_commits();
        await_lan(cut % 2, "down");
    }
    expect_undisturbed();
}

TEST_F(PlantNetworks, LosesNoMessageWhenTheLeaderLosesCarrier) {
    create({.lans = 2});
    const std::size_t leader = start_healthy();
    for (std::size_t cut = 0; cut < cuts(); ++cut) {
        lans().set_carrier(leader, 1 - cut % 2, true);
        await_lan(1 - cut % 2, "up");
        lans().set_carrier(leader, cut % 2, false);
        await_commits();
        await_path(leader, (leader + 1) % hosts, cut % 2, "down");
    }
    expect_undisturbed();
}

TEST_F(PlantNetworks, SendsFromTheAdvertisedAddressOnEveryLan) {
    create({.lans = 2});
    // Give host 0 a first address on each LAN that the kernel prefers, and that the switch drops.
    for (const std::string lan : {"0", "1"}) {
        lans().run(0, "ip address flush dev eth" + lan);
        lans().run(0, "ip address add 10.97." + lan + ".99/24 dev eth" + lan);
        lans().run(0, "ip address add 10.97." + lan + ".1/24 dev eth" + lan);
    }
    const std::string not_advertised = "ip saddr { 10.97.0.99, 10.97.1.99 }";
    lans().drop({not_advertised});
    start_healthy();
    count(1, "tcp_on_spare", "ip saddr 10.97.1.1 tcp dport 5600");
    lans().drop({not_advertised, Lans::whole_lan(0)});
    await_commits();
    Plant::await("host 0 to dial on the second LAN",
                 [&] { return counted(1, "tcp_on_spare") > 0; });
    expect_undisturbed();
}

TEST_F(PlantNetworks, UsesTcpUntilUdpIsAllowed) {
    create({});
    lans().drop({Lans::all_udp});
    group_->form();
    group_->start_load();
    await_commits();
    await_lan(0, "tcp_only");
    lans().drop({});
    await_lan(0, "up");
    expect_undisturbed();
}

TEST_F(PlantNetworks, FallsBackToTcpWhenUdpBecomesBlocked) {
    create({.keys = true});
    start_healthy();
    lans().drop({Lans::all_udp});
    await_commits();
    await_lan(0, "tcp_only");
    expect_undisturbed();
}

TEST_F(PlantNetworks, DatagramsFitASmallMtu) {
    // A block exceeds the MTU but fits two datagrams. A longer one would be a burst, and take TCP.
    create({.keys = true, .mirror_bytes = 600});
    for (std::size_t host = 0; host < hosts; ++host) {
        lans().run(host, "ip link set eth0 mtu 576");
        count(host, "fragments", "ip frag-off & 0x3fff != 0");
        count(host, "large", "udp length > 400");
    }
    const std::size_t follower = (start_healthy() + 1) % hosts;
    await_commits();
    Plant::await("a full-size datagram", [&] { return counted(follower, "large") > 0; });
    await_lan(0, "up");
    expect_undisturbed();
    EXPECT_EQ(counted(follower, "fragments"), 0U);
}

TEST_F(PlantNetworks, ALeaderWhoseLongPacketsVanishGivesWay) {
    create({});
    const std::size_t leader = start_healthy();
    lans().drop({"iifname lan0-" + std::to_string(leader) + " meta length > 1400"});
    Plant::await("another member to hold the lease", [&] {
        const auto holds = [&](std::size_t host) {
            return bench::Samples::parse(group_->query(host % hosts, "status")).at(0) != 0;
        };
        return holds(leader + 1) || holds(leader + 2);
    });
}

TEST_F(PlantNetworks, TcpShortensItsSegmentsIfLongDatagramsVanish) {
    create({.bulk_bytes = 10'000});
    const std::size_t follower = (start_healthy() + 1) % hosts;
    count(follower, "short", "ip protocol tcp meta length 576");
    // Probes can be lost while a link starts, and a lost short packet prevents the redial for 5 s.
    for (auto loaded = 0ms; loaded < 6s; loaded += outage) await_commits();
    lans().drop({"meta length > 800"});
    Plant::await("bulk data in short segments", [&] { return counted(follower, "short") > 50; });
}

TEST_F(PlantNetworks, TcpLeavesALossyLan) {
    create({.lans = 2});
    for (std::size_t host = 0; host < hosts; ++host)
        count(host, "spare", "ip daddr 10.97.1.0/24 ip protocol tcp meta length > 1400");
    const std::size_t follower = (start_healthy() + 1) % hosts;
    const auto before = counted(follower, "spare");
    lans().drop({Lans::whole_lan(0) + ' ' + Lans::random_loss(20)});
    Plant::await("bulk data on the second LAN",
                 [&] { return counted(follower, "spare") > before; });
}

TEST_F(PlantNetworks, DoctorWarnsOfTwoInterfacesInOneSubnet) {
    create({.lans = 2});
    lans().run(0, "ip address add 10.97.0.101/24 dev eth1");
    const auto warns = [&](const std::string& host) {
        return lans()
                   .run(0, bench::program_beside("quorate") +
                               " doctor --beacon off --listen tcp://0.0.0.0:5600 --advertise "
                               "tcp://10.97.0.1:5600 --also-advertise tcp://" +
                               host + ":5600 || true")
                   .find("same subnet") != std::string::npos;
    };
    EXPECT_TRUE(warns("10.97.0.101"));
    EXPECT_FALSE(warns("10.97.1.1"));
}

TEST_F(PlantNetworks, MarksTcpAndUdpWithDscp) {
    create({.lans = 2, .dscp = 46});
    count(0, "segments", "ip dscp 46 ip protocol tcp");
    count(0, "datagrams", "ip dscp 46 ip protocol udp");
    count(0, "unmarked", "ip dscp != 46 ip protocol udp");
    // The kernel does not mark the resets and acknowledgements that it sends without a socket.
    count(0, "unmarked", "ip dscp != 46 tcp flags & (syn | psh) != 0");
    start_healthy();
    EXPECT_GT(counted(0, "segments"), 0U);
    EXPECT_GT(counted(0, "datagrams"), 0U);
    EXPECT_EQ(counted(0, "unmarked"), 0U);
}

TEST_F(PlantNetworks, BenchmarkReportsALeaseLostDuringANetworkBlackout) {
    const auto ended = blackbox::run({"bench", "network", "--json", "--profile=wan", "--keys=off",
                                      "--fault=blackout-1500", "--seconds=1"});
    if (ended.errors.find("SCHED_FIFO") != std::string::npos) GTEST_SKIP() << ended.errors;
    ASSERT_EQ(ended.status, 0) << ended.errors;
    const Json result = Json::parse(ended.output);
    EXPECT_EQ(result.at("name"), "network/blackout-1500");
    EXPECT_GE(result.at("leases_lost"), 1);
    EXPECT_LT(result.at("lease_percent"), result.at("baseline_lease_percent"));
    EXPECT_GE(result.at("mirror_age_max_ms"), 1000);
}

/// The parameter is the LAN that fails.
class PlantNetworksWithOneLan : public PlantNetworks,
                                public testing::WithParamInterface<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(Failed, PlantNetworksWithOneLan, testing::Values(0U, 1U),
                         [](const auto& each) {
                             return each.param == 0 ? "first_lan" : "second_lan";
                         });

TEST_P(PlantNetworksWithOneLan, JoinsThroughOneSeedAndUsesTheRepairedLan) {
    const std::size_t failed = GetParam();
    const std::string state_bytes = std::to_string(8 << 20);
    create({.lans = 2, .keys = true});
    lans().drop({Lans::whole_lan(failed)});
    group_->start(0, {});
    group_->start(1, {0});
    const std::size_t leader = group_->await_settled();
    group_->member(leader).say("replicate");
    group_->member(leader).expect("current", 30s);
    group_->member(leader).say("grow " + state_bytes);
    group_->member(leader).expect("grown", 60s);

    // The newcomer must learn the leader's endpoints from the follower.
    group_->start(2, {1 - leader});
    group_->member(2).say("replicate");
    group_->member(2).expect("current " + state_bytes, 60s);
    group_->await_settled();
    group_->start_load();
    await_lan(failed, "down");

    lans().drop({});
    await_lan(failed, "up");
    lans().drop({Lans::whole_lan(1 - failed)});
    await_commits();
    expect_undisturbed();
}

TEST_P(PlantNetworksWithOneLan, RefusedConnectionsOnOneLanDoNotGetAMemberDeclaredDead) {
    create({.lans = 2});
    const std::size_t leader = start_healthy();
    lans().run(leader,
               "nft 'table ip wall { chain arrivals { type filter hook input priority 0; "
               "iifname != eth" +
                   std::to_string(GetParam()) +
                   " accept; ip protocol tcp reject with tcp reset; reject; }; }'");
    await_commits();
    await_path((leader + 1) % hosts, leader, GetParam(), "down");
    expect_undisturbed();
}

}  // namespace
}  // namespace quorate::netns
