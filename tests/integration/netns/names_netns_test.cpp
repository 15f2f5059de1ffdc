// Addressing between hosts: names with several addresses, wildcards, link-local addresses, and the
// doctor's findings about the advertised address.
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include "network.h"
#include "watch.h"

namespace quorate::netns {
namespace {

using blackbox::Arguments;
using blackbox::Json;
using blackbox::Process;

/// Two hosts, each connected to a router by eth0, with a private hosts file.
class AddressesBetweenHosts : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = Network::why_not()) GTEST_SKIP() << *why;
        network_ = std::make_unique<Network>(2);
        const int file = mkstemp(hosts_.data());
        ASSERT_GE(file, 0);
        close(file);
    }
    void TearDown() override { unlink(hosts_.c_str()); }

    void write_hosts(const std::string& name, const std::vector<std::string>& addresses) const {
        std::ofstream file(hosts_);
        file << "127.0.0.1 localhost\n";
        for (const std::string& address : addresses) file << address << ' ' << name << '\n';
    }
    /// Runs the quorate executable on `host`, with the test's file mounted as /etc/hosts.
    std::unique_ptr<Process> run(std::size_t host, const Arguments& arguments) const {
        Arguments all{"ip",
                      "netns",
                      "exec",
                      network_->space(host),
                      "sh",
                      "-c",
                      "mount --bind \"$0\" /etc/hosts && exec \"$@\"",
                      hosts_,
                      QUORATE_EXECUTABLE};
        all.insert(all.end(), arguments.begin(), arguments.end());
        return std::make_unique<Process>(
            Process::Program{.path = "/usr/bin/env", .arguments = std::move(all)});
    }
    std::unique_ptr<Process> member(std::size_t host, const Arguments& more) const {
        Arguments arguments{"member",          "--group=test.A", "--size=2",
                            "--trust-network", "--beacon=off",   "--json"};
        arguments.insert(arguments.end(), more.begin(), more.end());
        return run(host, arguments);
    }
    /// Checks that both members join, and returns their advertised endpoints.
    std::vector<std::string> expect_to_meet(Process& one, Process& other) const {
        std::vector<std::string> endpoints;
        for (Process* each : {&one, &other}) {
            endpoints.push_back(each->await_event("started").value("endpoint", "none"));
        }
        for (Process* each : {&one, &other}) {
            EXPECT_FALSE(each->await_event("joined").is_null());
        }
        return endpoints;
    }
    void must_run(std::size_t host, const std::string& command) const {
        const std::string all = "ip -n " + network_->space(host) + " " + command;
        ASSERT_EQ(std::system(all.c_str()), 0) << all;
    }

    std::unique_ptr<Network> network_;
    std::string hosts_ = "/tmp/quorate-hosts-XXXXXX";
};

// All members use the same seed name, which also resolves to the member itself and to a host that
// is down.
TEST_F(AddressesBetweenHosts, members_join_through_one_seed_name_that_resolves_to_all_hosts) {
    write_hosts("relays.test", {"10.99.0.77", network_->address(0), network_->address(1)});
    const auto seeded = [&](std::size_t host) {
        return member(host, {"--listen", "tcp://" + network_->address(host) + ":5600", "--seed",
                             "tcp://relays.test:5600"});
    };
    const auto one = seeded(0);
    const auto other = seeded(1);
    expect_to_meet(*one, *other);
}

TEST_F(AddressesBetweenHosts, members_that_listen_on_a_wildcard_are_reached) {
    for (const std::string listen : {"tcp://0.0.0.0:5600", "tcp://*:5601", "tcp://[::]:5602"}) {
        const std::string port = listen.substr(listen.rfind(':'));
        const auto one = member(0, {"--listen", listen});
        const auto other =
            member(1, {"--listen", listen, "--seed", "tcp://" + network_->address(0) + port});
        const auto endpoints = expect_to_meet(*one, *other);
        EXPECT_EQ(endpoints[0], "tcp://" + network_->address(0) + port);
        EXPECT_EQ(endpoints[1], "tcp://" + network_->address(1) + port);
    }
}

// A host with two addresses advertises the one on its peers' network.
TEST_F(AddressesBetweenHosts, a_wildcard_advertises_the_address_that_routes_to_the_seeds) {
    network_->join_by_cable(0, 1, "cable");
    const auto one = member(0, {"--listen", "tcp://0.0.0.0:5600", "--beacon-interface", "cable"});
    const auto other = member(1, {"--listen", "tcp://0.0.0.0:5600", "--seed",
                                  "tcp://" + network_->cable_address(0) + ":5600"});
    const auto endpoints = expect_to_meet(*one, *other);
    EXPECT_EQ(endpoints[0], "tcp://" + network_->cable_address(0) + ":5600");
    EXPECT_EQ(endpoints[1], "tcp://" + network_->cable_address(1) + ":5600");
}

// The hosts use different interface names for their direct link, and each also has an interface to
// the router.
TEST_F(AddressesBetweenHosts, members_form_a_group_over_link_local_addresses) {
    network_->join_by_cable(0, 1, "cable");
    must_run(1, "link set cable down");
    must_run(1, "link set cable name wire");
    must_run(1, "link set wire up");
    must_run(0, "address add fe80::70/64 dev cable nodad");
    must_run(1, "address add fe80::71/64 dev wire nodad");
    const auto one = member(0, {"--listen", "tcp://[fe80::70%cable]:5600"});
    const auto other = member(
        1, {"--listen", "tcp://[fe80::71%wire]:5600", "--seed", "tcp://[fe80::70%wire]:5600"});
    const auto endpoints = expect_to_meet(*one, *other);
    EXPECT_EQ(endpoints[1], "tcp://[fe80::71]:5600");

    const auto status = run(0, {"status", "--connect", endpoints[1], "--json"});
    EXPECT_FALSE(status->await([](const Json&) { return true; }).is_null());
    EXPECT_EQ(status->await_exit(), 0);
}

TEST_F(AddressesBetweenHosts, doctor_reports_a_host_name_that_resolves_to_loopback) {
    write_hosts("relay-7", {"127.0.1.1"});
    const auto examine = [&](const Arguments& more) {
        Arguments arguments{"doctor", "--json",   "--beacon",
                            "off",    "--listen", "tcp://relay-7:5600"};
        arguments.insert(arguments.end(), more.begin(), more.end());
        return run(0, arguments)->await([](const Json& json) {
            return json["check"] == "advertise";
        });
    };
    const Json alone = examine({});
    EXPECT_EQ(alone["verdict"], "warning") << alone;
    for (const char* word : {"relay-7", "127.0.1.1"}) {
        EXPECT_NE(alone["what"].get<std::string>().find(word), std::string::npos) << alone;
    }
    const std::string seed = "tcp://" + network_->address(1) + ":5600";
    const Json with_others = examine({"--seed", seed});
    EXPECT_EQ(with_others["verdict"], "failed") << with_others;
    EXPECT_NE(with_others["why"].get<std::string>().find(seed), std::string::npos) << with_others;
}

TEST_F(AddressesBetweenHosts, doctor_warns_if_a_wildcard_listener_has_an_unadvertised_address) {
    const auto examine = [&] {
        return run(0, {"doctor", "--json", "--beacon", "off", "--listen", "tcp://0.0.0.0:5600"})
            ->await([](const Json& json) { return json["check"] == "advertise"; });
    };
    const Json one = examine();
    EXPECT_EQ(one["verdict"], "ok") << one;
    EXPECT_NE(one["what"].get<std::string>().find(network_->address(0)), std::string::npos) << one;
    network_->join_by_cable(0, 1, "cable");
    const Json two = examine();
    EXPECT_EQ(two["verdict"], "warning") << two;
    EXPECT_NE(two["what"].get<std::string>().find(network_->cable_address(0) + " on cable"),
              std::string::npos)
        << two;
}

}  // namespace
}  // namespace quorate::netns
