// `quorate doctor` between two hosts with firewalls. It reports which direction blocks all packets
// or only large ones, and does not disturb running members.
#include <gtest/gtest.h>

#include "keys.h"
#include "network.h"
#include "watch.h"

namespace quorate::netns {
namespace {

using blackbox::Arguments;
using blackbox::Json;
using blackbox::Process;

/// The findings and the exit status of one doctor run.
struct Diagnosis {
    explicit Diagnosis(Process& doctor) {
        doctor.await([&](const Json& json) {
            findings.push_back(json);
            return false;
        });
        status = doctor.await_exit();
    }
    /// Returns the first finding of `check`, which is the most severe, or a placeholder if there is
    /// none.
    Json of(const std::string& check) const {
        for (const Json& finding : findings) {
            if (finding["check"] == check) return finding;
        }
        return {{"verdict", "not looked at"}, {"what", ""}};
    }
    testing::AssertionResult says(const std::string& check, const std::string& verdict,
                                  const std::string& words = "") const {
        const Json finding = of(check);
        if (finding["verdict"] == verdict && finding.dump().find(words) != std::string::npos) {
            return testing::AssertionSuccess();
        }
        return testing::AssertionFailure() << finding;
    }
    testing::AssertionResult says_all_is_well() const {
        for (const char* check : {"tcp_out", "tcp_in"}) {
            if (auto said = says(check, "ok"); !said) return said;
        }
        if (status != 0) return testing::AssertionFailure() << Json(findings).dump(1);
        return says("long_packets", "ok", "to and from");
    }

    std::vector<Json> findings;
    std::optional<int> status;
};

constexpr std::size_t anna = 0;
constexpr std::size_t bert = 1;

class DoctorBetweenHosts : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = Network::why_not()) GTEST_SKIP() << *why;
        if (std::system("command -v nft >/dev/null") != 0) GTEST_SKIP() << "nftables is missing";
        network_ = std::make_unique<Network>(2);
        network_->join_by_cable(anna, bert, "cable");
    }
    /// Adds an nftables rule for the inbound traffic of `host`.
    void firewall(std::size_t host, const std::string& rule) const {
        const std::string shell =
            "ip netns exec " + network_->space(host) +
            " nft 'table inet wall { chain in { type filter hook input priority 0; " + rule +
            "; }; }'";
        ASSERT_EQ(std::system(shell.c_str()), 0);
    }
    std::string endpoint(std::size_t host) const {
        return "tcp://" + network_->cable_address(host) + ":5600";
    }
    std::unique_ptr<Process> start(std::size_t host, Arguments arguments,
                                   const Arguments& more) const {
        arguments.insert(arguments.end(), {"--listen", endpoint(host), "--trust-network",
                                           "--beacon", beacon_, "--json"});
        arguments.insert(arguments.end(), more.begin(), more.end());
        return std::make_unique<Process>(arguments, network_->space(host));
    }
    std::unique_ptr<Process> member(std::size_t host, const Arguments& more = {}) const {
        auto started =
            start(host, {"member", "--group", "test." + std::to_string(host), "--size", "1"}, more);
        EXPECT_FALSE(started->await_event("joined").is_null());
        return started;
    }
    std::unique_ptr<Process> doctor(std::size_t host, const Arguments& more = {}) const {
        return start(host, {"doctor", "--expect", "1"}, more);
    }
    /// Stops the member, and checks that it exits cleanly with an empty stderr.
    static void expect_undisturbed(Process& member) {
        member.close_input();
        EXPECT_EQ(member.await_exit(), 0);
        EXPECT_EQ(member.errors(), "");
    }

    std::string beacon_ = "10.98.0.255:17670";
    std::unique_ptr<Network> network_;
};

TEST_F(DoctorBetweenHosts, probes_a_member_without_disturbing_it) {
    const auto running = member(bert);
    EXPECT_TRUE(Diagnosis(*doctor(anna)).says_all_is_well());
    expect_undisturbed(*running);
}

TEST_F(DoctorBetweenHosts, probes_a_member_that_uses_encryption) {
    const blackbox::Keys keys;
    const Arguments annas = keys.of("anna");
    const auto running = member(bert, keys.of("bert"));
    EXPECT_TRUE(Diagnosis(*doctor(anna, annas)).says_all_is_well());
    const Diagnosis in_clear(*doctor(anna));
    EXPECT_TRUE(in_clear.says("tcp_out", "ok"));
    EXPECT_TRUE(in_clear.says("long_packets", "ok"));
    EXPECT_TRUE(in_clear.says("tcp_in", "warning", "the peer uses encryption"));
    expect_undisturbed(*running);
}

TEST_F(DoctorBetweenHosts, reports_blocked_udp_between_two_doctors) {
    firewall(anna, "udp dport 5600 drop");
    const auto other = doctor(bert);
    const Diagnosis diagnosis(*doctor(anna));
    EXPECT_TRUE(diagnosis.says("udp", "warning", "no datagram arrived from " + endpoint(bert)));
    EXPECT_EQ(diagnosis.status, 0);
    EXPECT_TRUE(Diagnosis(*other).says("udp", "ok", "receives datagrams from " + endpoint(anna)));
}

TEST_F(DoctorBetweenHosts, reports_blocked_outbound_tcp) {
    const auto running = member(bert);
    for (const char* how : {"drop", "reject", "reject with icmpx admin-prohibited"}) {
        firewall(bert, std::string("tcp dport 5600 ") + how);
        const Diagnosis diagnosis(*doctor(anna));
        EXPECT_TRUE(diagnosis.says("tcp_out", "failed", endpoint(bert))) << how;
        EXPECT_TRUE(diagnosis.says("tcp_out", "failed", "tcp dport 5600 accept")) << how;
        EXPECT_EQ(diagnosis.status, 1);
        network_->let_in_again(bert);
    }
}

TEST_F(DoctorBetweenHosts, reports_blocked_inbound_tcp) {
    const auto running = member(bert);
    firewall(anna, "tcp dport 5600 drop");
    const Diagnosis diagnosis(*doctor(anna));
    EXPECT_TRUE(diagnosis.says("tcp_out", "ok"));
    EXPECT_TRUE(diagnosis.says("tcp_in", "failed", "port 5600 in this host's firewall"));
    EXPECT_EQ(diagnosis.status, 1);
}

TEST_F(DoctorBetweenHosts, reports_the_direction_that_drops_large_packets) {
    const auto running = member(bert);
    firewall(bert, "meta length > 1400 drop");
    const Diagnosis out(*doctor(anna));
    EXPECT_TRUE(out.says("tcp_out", "ok"));
    EXPECT_TRUE(out.says("tcp_in", "ok"));
    EXPECT_TRUE(out.says("long_packets", "failed", "way to " + endpoint(bert)));
    EXPECT_EQ(out.status, 1);
    network_->let_in_again(bert);
    firewall(anna, "meta length > 1400 drop");
    const Diagnosis in(*doctor(anna));
    EXPECT_TRUE(in.says("tcp_in", "ok"));
    EXPECT_TRUE(in.says("long_packets", "failed", "way from " + endpoint(bert)));
}

TEST_F(DoctorBetweenHosts, accepts_a_lowered_mtu_that_fits_the_path) {
    for (const std::size_t host : {anna, bert}) {
        firewall(host, "meta length > 1400 drop");
        // Without gso_max_segs, a veth pair forwards many segments as one packet.
        const std::string lower =
            "ip -n " + network_->space(host) + " link set cable mtu 1400 gso_max_segs 1";
        ASSERT_EQ(std::system(lower.c_str()), 0);
    }
    const auto running = member(bert);
    EXPECT_TRUE(Diagnosis(*doctor(anna)).says_all_is_well());
}

TEST_F(DoctorBetweenHosts, checks_outbound_tcp_even_if_a_member_holds_the_port) {
    const auto running = member(bert);
    const auto here = member(anna);
    firewall(bert, "tcp dport 5600 drop");
    const Diagnosis diagnosis(*start(anna, {"doctor", "--expect", "2"}, {}));
    EXPECT_TRUE(diagnosis.says("listen", "failed"));
    EXPECT_TRUE(diagnosis.says("tcp_out", "failed", endpoint(bert)));
    EXPECT_TRUE(diagnosis.says("tcp_in", "warning", "on another host"));
}

TEST_F(DoctorBetweenHosts, warns_that_tcp_is_untested_without_peers) {
    const Diagnosis diagnosis(*start(anna, {"doctor"}, {}));
    EXPECT_TRUE(diagnosis.says("tcp_out", "warning", "not tested"));
    EXPECT_EQ(diagnosis.status, 0);
}

// ---- two doctors, before any member runs ----

TEST_F(DoctorBetweenHosts, two_doctors_probe_each_other) {
    const blackbox::Keys keys;
    const Arguments annas = keys.of("anna");
    const Arguments berts = keys.of("bert");
    for (const bool with_keys : {false, true}) {
        const auto one = doctor(anna, with_keys ? annas : Arguments{});
        const auto other = doctor(bert, with_keys ? berts : Arguments{});
        EXPECT_TRUE(Diagnosis(*one).says_all_is_well());
        EXPECT_TRUE(Diagnosis(*other).says_all_is_well());
    }
}

TEST_F(DoctorBetweenHosts, two_doctors_blame_the_same_firewall) {
    firewall(bert, "tcp dport 5600 drop");
    const auto one = doctor(anna);
    const auto other = doctor(bert);
    const Diagnosis annas(*one);
    const Diagnosis berts(*other);
    EXPECT_TRUE(annas.says("tcp_out", "failed", endpoint(bert)));
    EXPECT_TRUE(annas.says("tcp_in", "ok"));
    EXPECT_TRUE(berts.says("tcp_out", "ok"));
    EXPECT_TRUE(berts.says("tcp_in", "failed", "inbound TCP to " + endpoint(bert)));
}

TEST_F(DoctorBetweenHosts, two_doctors_detect_both_firewalls) {
    firewall(anna, "tcp dport 5600 reject");
    firewall(bert, "tcp dport 5600 drop");
    const auto one = doctor(anna);
    const auto other = doctor(bert);
    for (Process* each : {one.get(), other.get()}) {
        const Diagnosis diagnosis(*each);
        EXPECT_TRUE(diagnosis.says("tcp_out", "failed"));
        EXPECT_TRUE(diagnosis.says("tcp_in", "failed"));
    }
}

TEST_F(DoctorBetweenHosts, two_doctors_agree_on_the_direction_that_drops_large_packets) {
    firewall(bert, "meta length > 1400 drop");
    const auto one = doctor(anna);
    const auto other = doctor(bert);
    EXPECT_TRUE(Diagnosis(*one).says("long_packets", "failed", "way to " + endpoint(bert)));
    EXPECT_TRUE(Diagnosis(*other).says("long_packets", "failed", "way from " + endpoint(anna)));
}

TEST_F(DoctorBetweenHosts, two_doctors_find_each_other_by_seed_without_a_beacon) {
    beacon_ = "off";
    const Arguments seeds{"--seed", endpoint(anna), "--seed", endpoint(bert)};
    const auto one = doctor(anna, seeds);
    const auto other = doctor(bert);
    EXPECT_TRUE(Diagnosis(*one).says_all_is_well());
    EXPECT_TRUE(Diagnosis(*other).says_all_is_well());

    firewall(bert, "tcp dport 5600 drop");
    const Diagnosis blocked(*doctor(anna, seeds));
    EXPECT_TRUE(blocked.says("seed", "ok", "itself"));
    EXPECT_TRUE(blocked.says("tcp_out", "failed", "of 1 expected peers"));
}

}  // namespace
}  // namespace quorate::netns
