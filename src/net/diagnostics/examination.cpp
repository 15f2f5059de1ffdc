// The course of an examination, and what it says of keys and of listening.
#include "net/diagnostics/examination.h"

#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <functional>

#include "io/machine_refusals.h"
#include "io/monotonic_clock.h"
#include "net/addresses/interfaces.h"
#include "net/diagnostics/beacon_check.h"
#include "net/diagnostics/tcp_checks.h"
#include "net/diagnostics/udp_check.h"
#include "net/security/curve.h"
#include "net/transport/tcp_transport.h"

namespace quorate::net {

namespace {

/// A member in a group that has settled announces itself once a second, in a large one every three.
constexpr base::Nanos listen_for = std::chrono::milliseconds(1500);
constexpr base::Nanos listen_for_expected = std::chrono::seconds(5);
/// For an examination elsewhere that began later, and has to hear this one.
constexpr base::Nanos go_on_for = std::chrono::milliseconds(500);
/// Whoever is heard last has time for each step of its trial.
constexpr base::Nanos longest_examination = std::chrono::seconds(11);

MemberId draw_id() {
    MemberId id;
    if (getrandom(&id, sizeof id, 0) != sizeof id) id = {1, static_cast<std::uint64_t>(getpid())};
    return id;
}

/// A seed on another host; empty: none is, as far as digits tell.
std::string find_seed_elsewhere(const MemberOptions& member) {
    for (const std::string& seed : member.seeds) {
        const auto where = base::parse_endpoint(seed);
        if (where && numeric_address(*where) && !is_of_this_host(where->host)) return seed;
    }
    return "";
}

/// The others can't connect to what they will be told.
Finding judge_loopback(const MemberOptions& member, const std::string& endpoint) {
    const auto listen = base::parse_endpoint(member.listen);
    const std::string name = listen ? listen->host : "";
    const bool by_name = member.advertise.empty() && name != "localhost" && !is_wildcard(name) &&
                         !numeric_address({name, 0}) && !is_of_this_host(name);
    const std::string elsewhere = find_seed_elsewhere(member);
    Finding finding{"advertise", Verdict::warning,
                    "this member will advertise " + endpoint + ", which is a loopback address",
                    "Members on other hosts cannot connect to it.",
                    "If the group spans several hosts, set MemberOptions::listen to an address on "
                    "their network."};
    if (by_name) {
        finding.what += ": the name " + name + " resolves to it on this host";
        finding.advice =
            "If the group spans several hosts, set MemberOptions::listen to an IP address or an "
            "interface (tcp://eth0:5600), or correct /etc/hosts: some systems map the host's own "
            "name to 127.0.1.1.";
    }
    if (!elsewhere.empty()) {
        finding.verdict = Verdict::failed;
        finding.why = "The seed " + elsewhere +
                      " is on another host, and cannot connect to this host's loopback address.";
    }
    return finding;
}

/// A wildcard stands for all addresses of this host, and the others are told one of them.
Finding judge_choice(const std::string& endpoint, const std::string& chosen) {
    std::string more;
    for (const Interface& each : interfaces()) {
        const bool other = each.up && !each.loopback && !each.is(chosen) && !each.address.empty() &&
                           HostPort{each.address, 0}.ipv6() == HostPort{chosen, 0}.ipv6();
        const auto address = numeric_address({each.address, 0});
        if (!other || !address || is_link_local(*address)) continue;
        more += (more.empty() ? "" : ", ") + each.address + " on " + each.name;
    }
    const std::string what = "this member will advertise " + endpoint;
    if (more.empty()) return {"advertise", Verdict::ok, what, "", ""};
    return {"advertise", Verdict::warning, what + "; this host also has " + more,
            "Members on the other networks may be unable to reach the advertised address.",
            "If the advertised address is wrong, set MemberOptions::advertise, or set "
            "MemberOptions::listen to one specific address."};
}

Finding judge_advertised(const MemberOptions& member, const std::string& endpoint) {
    const auto where = base::parse_endpoint(endpoint);
    const std::string host = where ? where->host : "";
    if (is_loopback(host)) return judge_loopback(member, endpoint);
    const auto asked =
        base::parse_endpoint(member.advertise.empty() ? member.listen : member.advertise);
    if (asked && is_wildcard(asked->host)) return judge_choice(endpoint, host);
    const bool digits = numeric_address({host, 0}).has_value();
    if (!member.advertise.empty() && digits && !is_of_this_host(host)) {
        return {"advertise", Verdict::warning,
                "this member will advertise " + endpoint +
                    ", but no interface of this host has that address",
                "Other members can connect only if NAT or port forwarding maps that address to "
                "this host.",
                "Without such a mapping, remove or correct MemberOptions::advertise."};
    }
    return {"advertise", Verdict::ok, "this member will advertise " + endpoint, "", ""};
}

Finding judge_refusal(const Error& error) {
    if (error.message.ends_with(io::how_to_get_descriptors)) {
        return {"listen", Verdict::failed, error.message,
                "A member with these options cannot start.",
                "Raise the file descriptor limit. A member needs 64 file descriptors, plus two to "
                "four per peer. For up "
                "to 100 peers, run `ulimit -n 1024` in the shell that starts it, or set "
                "LimitNOFILE=1024 in its systemd unit."};
    }
    if (error.code != ErrorCode::cannot_bind) {
        return {"listen", Verdict::failed, error.message,
                "A member with these options cannot start.",
                error.code == ErrorCode::not_permitted
                    ? "Raise RLIMIT_NPROC (`ulimit -u`) or the cgroup's pids.max, or stop other "
                      "processes that count towards these thread limits."
                    : "Correct the option that the error names."};
    }
    return {"listen", Verdict::failed, error.message,
            "A member with these options cannot start: `quorate member` exits with status 69.",
            "Choose another address or port. If the port is in use, `ss -ltnp` shows the process, "
            "which may be a member that is already running."};
}

/// Null: the address can't be bound.
std::unique_ptr<TcpTransport> examine_listening(const MemberOptions& member,
                                                std::vector<Finding>& findings) {
    TcpOptions options;
    options.listen = member.listen;
    options.advertise = member.advertise;
    options.surroundings = surroundings_of(member);
    options.security = member.security;
    auto opened = TcpTransport::open(options);
    if (!opened) {
        findings.push_back(judge_refusal(opened.error()));
        return nullptr;
    }
    findings.push_back({"listen", Verdict::ok, "can listen on " + member.listen, "", ""});
    return std::move(*opened);
}

/// Whose keys are let in. False: they can't be read, so no member could listen.
bool examine_keys(const MemberOptions& member, std::vector<Finding>& findings) {
    const Security& security = member.security;
    if (!security.enabled()) {
        findings.push_back({"keys", Verdict::ok,
                            "no key is configured: traffic is not encrypted or authenticated", "",
                            ""});
        return true;
    }
    const auto opened = Curve::open(security);
    if (!opened) {
        findings.push_back(
            {"keys", Verdict::failed, opened.error().message,
             "A member with these options cannot start: `quorate member` exits with status 64.",
             "Correct Security::secret_key or Security::authorized_keys; `quorate "
             "keygen` generates a key pair."});
        return false;
    }
    const Curve& curve = **opened;
    KeyRing::Report report = curve.ring().refresh({});
    for (std::string& problem : report.problems) {
        findings.push_back({"keys", Verdict::warning, std::move(problem),
                            "The member that this file should authorize cannot connect.",
                            "Replace the file with a readable copy of that member's public key "
                            "(the FILE.pub written by `quorate keygen`)."});
    }
    const auto keys = curve.ring().keys();
    const auto count = std::ranges::count_if(*keys, [&](const auto& each) {
        return each.first != curve.public_key() && !each.second.read_only;
    });
    const std::string own = to_text(curve.public_key());
    if (count == 0) {
        findings.push_back(
            {"keys", Verdict::warning,
             "no other member's public key is in " + security.authorized_keys,
             "This member cannot communicate with any member that has a different key.",
             "Copy the other members' .pub files into that directory. No restart is needed."});
        return true;
    }
    findings.push_back(
        {"keys", Verdict::ok,
         "this member's public key is " + own + "; " + std::to_string(count) +
             (count == 1 ? " other key is authorized" : " other keys are authorized"),
         "", ""});
    return true;
}

/// Whether a member would tell its address on the network where it hears others (own_endpoint.h).
bool goes_by_hearing(const MemberOptions& member, const BeaconCheck& beacon_check) {
    const auto told =
        base::parse_endpoint(member.advertise.empty() ? member.listen : member.advertise);
    return beacon_check.beacon().spans_networks() && member.seeds.empty() && told &&
           is_wildcard(told->host);
}

/// Has both tell the member's endpoint, and says whether others can make use of it.
Finding tell_endpoint(const MemberOptions& member, const TcpTransport& transport,
                      BeaconCheck& beacon_check, TcpChecks& checks) {
    std::string endpoint = transport.endpoint();
    const bool heard = goes_by_hearing(member, beacon_check) && !beacon_check.heard_at().empty();
    if (heard)
        endpoint =
            HostPort{beacon_check.heard_at(), base::parse_endpoint(endpoint)->port}.endpoint();
    checks.advertise(endpoint);
    if (heard || !goes_by_hearing(member, beacon_check))
        beacon_check.advertise(endpoint, transport.key());
    if (!heard) return judge_advertised(member, endpoint);
    return {
        "advertise", Verdict::ok,
        "this member will advertise " + endpoint + ", on the network where its peers were heard",
        "", ""};
}

/// `found_network`: called once, if the beacon spans networks and another host is heard on one.
void meet_others(const ExaminationOptions& options, BeaconCheck& beacon_check, TcpChecks& checks,
                 std::optional<UdpCheck>& udp, const std::function<void()>& found_network) {
    const std::size_t expected = options.expect_others;
    const bool beacon = !options.member.beacon.empty();
    const base::Nanos start = io::read_monotonic();
    for (const std::string& seed : options.member.seeds) checks.add_seed(seed, start);
    base::Nanos hear_until = start;
    if (beacon ? beacon_check.problem().empty() : expected > 0) {
        hear_until += expected > 0 ? listen_for_expected : listen_for;
    }
    for (base::Nanos now = start; now < start + longest_examination; now = io::read_monotonic()) {
        const bool hears = now < hear_until;
        const bool knew_network = !beacon_check.heard_at().empty();
        // Another examination counts on this one, however late it comes.
        for (const HeardPeer& who : beacon_check.advance(now))
            checks.hear(who, hears || who.examination, now);
        if (!knew_network && !beacon_check.heard_at().empty()) found_network();
        if (!hears && checks.are_over(now)) return;
        checks.advance(hears && expected > 0);
        if (udp) udp->advance(checks, now);
        const bool enough = beacon ? beacon_check.heard_itself() && beacon_check.count() >= expected
                                   : checks.met() >= expected;
        if (expected > 0 && enough) hear_until = std::min(hear_until, now + go_on_for);
    }
}

}  // namespace

std::vector<Finding> examine_network(const ExaminationOptions& options) {
    const MemberOptions& member = options.member;
    std::vector<Finding> findings;
    std::unique_ptr<TcpTransport> transport;
    if (examine_keys(member, findings)) transport = examine_listening(member, findings);
    const MemberId id = draw_id();
    BeaconCheck beacon_check(beacon_place(member), id);
    TcpChecks checks(transport.get(), id);
    if (transport) findings.push_back(tell_endpoint(member, *transport, beacon_check, checks));
    std::optional<UdpCheck> udp;
    if (transport) udp.emplace(member, transport->endpoint());
    meet_others(options, beacon_check, checks, udp, [&] {
        if (transport) findings.back() = tell_endpoint(member, *transport, beacon_check, checks);
    });
    if (transport) transport->close_all(std::chrono::milliseconds(0));
    judge_further_networks(member, beacon_check, findings);
    judge_beacon(beacon_check, options, findings);
    judge_trials(checks, options, findings);
    if (udp) judge_udp(*udp, checks, findings);
    judge_member_paths(checks, findings);
    return findings;
}

}  // namespace quorate::net
