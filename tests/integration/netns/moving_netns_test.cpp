// Hosts change their addresses, as with DHCP, while their members listen on a wildcard.
#include <gtest/gtest.h>

#include <cstdlib>

#include "keys.h"
#include "network.h"
#include "watch.h"

namespace quorate::netns {
namespace {

using blackbox::Arguments;
using blackbox::Json;
using blackbox::Member;

class MovingHosts : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = Network::why_not()) GTEST_SKIP() << *why;
        network_ = std::make_unique<Network>(3);
    }

    /// Starts a member on the next unused host.
    Member& start(Arguments options, const Arguments& more = {}) {
        const std::size_t host = members_.size();
        options.insert(options.end(), more.begin(), more.end());
        options.insert(options.end(), {"--trust-network", "--log", "info"});
        members_.push_back(std::make_unique<Member>(
            "m" + std::to_string(host), blackbox::calm_timing(options), network_->space(host)));
        watch_.add(*members_.back());
        return *members_.back();
    }
    void ip(std::size_t host, const std::string& command) const {
        const std::string all = "ip -n " + network_->space(host) + " " + command;
        ASSERT_EQ(std::system(all.c_str()), 0) << all;
    }
    void take_address(std::size_t host) const { ip(host, "-4 address flush dev eth0"); }
    void give_address(std::size_t host, int last) const {
        ip(host, "address add " + address(host, last) + "/24 dev eth0");
        ip(host, "route add default via " + address(host, 254));
    }
    static std::string address(std::size_t host, int last) {
        return "10.99." + std::to_string(host) + "." + std::to_string(last);
    }
    static std::string at(const std::string& address) { return "tcp://" + address + ":5600"; }

    /// Waits until every roster lists all members with their original ids at `addresses`. Returns
    /// false on timeout.
    bool all_are_at(const std::vector<std::string>& addresses) {
        std::map<std::string, std::string> wanted;
        for (std::size_t i = 0; i < members_.size(); ++i)
            wanted[members_[i]->id] = at(addresses[i]);
        return watch_.until([&] {
            return std::all_of(members_.begin(), members_.end(), [&](const auto& member) {
                const Json status = watch_.ask(*member, "status");
                std::map<std::string, std::string> found;
                for (const Json& each : status["members"]) found[each["id"]] = each["endpoint"];
                return found == wanted;
            });
        });
    }
    /// Returns true if a message that each member sends with `command` reaches all others.
    bool all_hear_each_other(const std::string& command) {
        const std::string word = "round" + std::to_string(++rounds_);
        return std::all_of(members_.begin(), members_.end(), [&](const auto& sender) {
            const std::string text = word + sender->name;
            std::vector<Member*> others;
            for (const auto& each : members_) {
                if (each != sender) others.push_back(each.get());
            }
            return watch_.until([&] {
                return watch_.ask(*sender, command + " " + text)["ok"] == true;
            }) && watch_.until([&] { return watch_.all_told(others, "message", "data", text); });
        });
    }

    std::unique_ptr<Network> network_;
    blackbox::Keys keys_;
    std::vector<std::unique_ptr<Member>> members_;
    blackbox::Watch watch_{{}};
    int rounds_ = 0;
};

// All three hosts change their address, so this covers a current or former leader too.
TEST_F(MovingHosts, durable_encrypted_group_keeps_working_as_each_host_changes_address) {
    for (const std::string name : {"m0", "m1", "m2"}) keys_.of(name);
    for (const std::string name : {"m0", "m1", "m2"}) {
        start({"--size", "3", "--listen", name == "m1" ? "tcp://[::]:5600" : "tcp://*:5600",
               "--seed", at(address(0, 1)), "--data-dir", keys_.file(name + ".data")},
              keys_.of(name));
    }
    std::vector<std::string> addresses{address(0, 1), address(1, 1), address(2, 1)};
    ASSERT_TRUE(all_are_at(addresses));
    for (std::size_t host = 0; host < 3; ++host) {
        take_address(host);
        give_address(host, 77);
        addresses[host] = address(host, 77);
        ASSERT_TRUE(all_are_at(addresses)) << "host " << host;
        ASSERT_TRUE(all_hear_each_other("send-ordered"));
        EXPECT_TRUE(members_[host]->process.await_error(
            "endpoint changed from " + at(address(host, 1)) + " to " + at(addresses[host])));
    }
}

// While their direct link ("cable") has no addresses, the members could connect through the router.
// They must return to the direct link afterwards.
TEST_F(MovingHosts, members_rediscover_each_other_by_beacon_after_all_addresses_change_at_once) {
    network_->join_by_cable(0, 1, "cable");
    int last = 1;
    for (const std::string kind : {"coordinated", "membership"}) {
        for (int host = 0; host < 2; ++host) {
            start({"--size", "2", "--kind", kind, "--listen", "tcp://0.0.0.0:5600", "--beacon",
                   "239.192.7.7:17670", "--beacon-interface", "cable"});
        }
        const auto on_cable = [&](int host) { return "10.98.0." + std::to_string(last + host); };
        ASSERT_TRUE(all_are_at({on_cable(0), on_cable(1)})) << kind;
        last += 10;
        for (int host = 0; host < 2; ++host) ip(host, "-4 address flush dev cable");
        for (int host = 0; host < 2; ++host) {
            ip(host, "address add " + on_cable(host) + "/24 dev cable");
        }
        ASSERT_TRUE(all_are_at({on_cable(0), on_cable(1)})) << kind;
        EXPECT_TRUE(all_hear_each_other("send")) << kind;
        for (const auto& member : members_) watch_.drop(*member);
        members_.clear();
    }
}

// The second host also has an unreachable address, like that of a container bridge.
TEST_F(MovingHosts, members_start_before_their_hosts_have_an_address) {
    network_->join_by_cable(1, 2, "cable");
    for (std::size_t host = 0; host < 2; ++host) {
        take_address(host);
        start({"--size", "2", "--listen", "tcp://*:5600", "--seed", at(address(0, 77))});
    }
    EXPECT_EQ(members_[0]->endpoint, at("127.0.0.1"));
    EXPECT_EQ(members_[1]->endpoint, at(network_->cable_address(1)));
    for (std::size_t host = 0; host < 2; ++host) give_address(host, 77);
    ASSERT_TRUE(all_are_at({address(0, 77), address(1, 77)}));
    EXPECT_TRUE(all_hear_each_other("send-ordered"));
}

TEST_F(MovingHosts, keeps_an_address_that_is_in_use_or_explicitly_advertised) {
    const Arguments seed{"--seed", at(address(0, 1))};
    start({"--size", "2", "--listen", "tcp://*:5600"}, seed);
    Member& in_company = start({"--size", "2", "--listen", "tcp://*:5600"}, seed);
    ASSERT_TRUE(all_are_at({address(0, 1), address(1, 1)}));
    // The next two members have no connections, because no member runs at their seed address.
    const auto lonely = [&](Arguments more) {
        more.insert(more.end(), {"--size", "1", "--trust-network", "--log", "info", "--seed",
                                 at(address(2, 1))});
        return Member("alone", more, network_->space(1));
    };
    Member alone = lonely({"--listen", "tcp://*:5601"});
    Member advertising =
        lonely({"--listen", "tcp://*:5602", "--advertise", "tcp://" + address(1, 1) + ":5602"});

    ip(1, "address add " + address(1, 77) + "/24 dev eth0");
    ip(1, "route replace default via " + address(1, 254) + " src " + address(1, 77));
    ASSERT_TRUE(alone.process.await_error("endpoint changed from"))
        << "a start would choose the new one";
    for (Member* member : {&advertising, &in_company}) {
        EXPECT_FALSE(member->process.await_error("endpoint changed from", blackbox::Duration(300)));
    }
    EXPECT_TRUE(all_are_at({address(0, 1), address(1, 1)}));
}

TEST_F(MovingHosts, a_program_started_after_an_address_change_receives_the_new_endpoint) {
    blackbox::Process run(
        {"run", "--group", "test.A", "--size", "1", "--beacon", "off", "--listen", "tcp://*:5600",
         "--trust-network", "--", "sh", "-c", "echo at $QUORATE_ENDPOINT >&2"},
        network_->space(0));
    ASSERT_TRUE(run.await_error("at " + at(address(0, 1))));
    take_address(0);
    give_address(0, 77);
    EXPECT_TRUE(run.await_error("at " + at(address(0, 77))));
}

/// Two members on directly linked hosts. The first host also holds a floating (virtual) IP address.
class FloatingAddress : public MovingHosts {
protected:
    void SetUp() override {
        MovingHosts::SetUp();
        if (IsSkipped()) return;
        network_->join_by_cable(0, 1, "cable");
        ASSERT_TRUE(run_on_first("echo 1 > /proc/sys/net/ipv4/conf/cable/promote_secondaries"));
    }
    bool run_on_first(const std::string& script) const {
        const std::string all = "ip netns exec " + network_->space(0) + " sh -c '" + script + "'";
        return std::system(all.c_str()) == 0;
    }
    void start_both(const std::string& listen, const std::string& first,
                    const std::string& second) {
        start({"--size", "2", "--listen", listen, "--seed", at(second)});
        start({"--size", "2", "--listen", at(second), "--seed", at(first)});
        ASSERT_TRUE(all_are_at({first, second}));
    }
    /// Returns true if the first host has an outgoing connection with the source address `address`.
    bool has_connection_from(const std::string& address) const {
        return run_on_first("ss -Htn state established src \"" + address +
                            "\" dport :5600 | grep -q .");
    }
    bool first_moves_to(const std::string& address, blackbox::Duration limit = blackbox::patience) {
        return members_[0]->process.await_error(" to " + at(address), limit);
    }

    const std::string own_ = "10.98.0.1";
    const std::string peer_ = "10.98.0.2";
    const std::string floating_ = "10.98.0.9";
};

TEST_F(FloatingAddress, IsNotAdvertisedWhileTheHostsOwnAddressIsBrieflyMissing) {
    ip(0, "address add " + floating_ + "/24 dev cable");
    start_both("tcp://*:5600", own_, peer_);
    ip(0, "address del " + own_ + "/24 dev cable");
    EXPECT_FALSE(first_moves_to(floating_, blackbox::Duration(300)));
    ip(0, "address add " + own_ + "/24 dev cable");
    EXPECT_TRUE(all_are_at({own_, peer_}));
    EXPECT_TRUE(all_hear_each_other("send-ordered"));
}

TEST_F(FloatingAddress, IsAdvertisedOnlyUntilTheHostsOwnAddressReturns) {
    ip(0, "address add " + floating_ + "/24 dev cable");
    start_both("tcp://*:5600", own_, peer_);
    ip(0, "address del " + own_ + "/24 dev cable");
    ASSERT_TRUE(all_are_at({floating_, peer_}));
    ip(0, "address add " + own_ + "/24 dev cable");
    ASSERT_TRUE(all_are_at({own_, peer_}));
    EXPECT_TRUE(all_hear_each_other("send-ordered"));
    // The floating address is the primary now, which the kernel prefers as a source.
    EXPECT_TRUE(watch_.until([&] { return !has_connection_from(floating_); }));
}

TEST_F(FloatingAddress, IsNotAdvertisedIfTheHostHasANewDhcpAddress) {
    start_both("tcp://*:5600", own_, peer_);
    ip(0, "address add " + floating_ + "/24 dev cable");
    ip(0, "address add 10.98.0.77/24 dev cable valid_lft 600 preferred_lft 600");
    ip(0, "address del " + own_ + "/24 dev cable");
    EXPECT_TRUE(all_are_at({"10.98.0.77", peer_}));
    EXPECT_FALSE(first_moves_to(floating_, blackbox::Duration(1)));
}

TEST_F(FloatingAddress, IsNotAdvertisedAtStartupIfItHasA32BitPrefix) {
    ip(0, "address del " + own_ + "/24 dev cable");
    ip(0, "address add " + floating_ + "/32 dev cable");
    ip(0, "address add " + own_ + "/24 dev cable");
    EXPECT_EQ(
        start({"--size", "3", "--listen", "tcp://*:5600", "--beacon-interface", "cable"}).endpoint,
        at(own_));
}

// An IPsec client gets a /32 address, which looks like a floating one. The peer has no route to the
// host's other address.
TEST_F(FloatingAddress, AVpnAddressWithA32BitPrefixIsNotTreatedAsFloating) {
    ip(0, "address add 10.97.0.5/32 dev cable");
    ip(0, "route add 10.97.0.0/24 dev cable src 10.97.0.5");
    ip(1, "address del " + peer_ + "/24 dev cable");
    ip(1, "address add 10.97.0.2/24 dev cable");
    start_both("tcp://*:5600", "10.97.0.5", "10.97.0.2");
    EXPECT_TRUE(all_hear_each_other("send-ordered"));
}

// The kernel prefers the newest IPv6 address as a source.
TEST_F(FloatingAddress, AFloatingIpv6AddressIsNeitherAdvertisedNorUsedAsSourceAddress) {
    ip(1, "address add fd00::2/64 dev cable nodad");
    ip(0, "address add fd00::100/64 dev cable nodad");
    ip(0, "address add fd00::900/64 dev cable nodad");
    for (const std::string listen : {"tcp://[::]:5600", "tcp://[fd00::100]:5600"}) {
        start_both(listen, "[fd00::100]", "[fd00::2]");
        EXPECT_TRUE(has_connection_from("[fd00::100]")) << listen;
        EXPECT_TRUE(watch_.until([&] { return !has_connection_from("[fd00::900]"); })) << listen;
        for (const auto& member : members_) watch_.drop(*member);
        members_.clear();
    }
}

}  // namespace
}  // namespace quorate::netns
