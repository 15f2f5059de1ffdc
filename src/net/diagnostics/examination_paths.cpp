// Produces the findings of `quorate doctor` about UDP and redundant networks. These problems are
// only warnings, because a member needs no more than TCP on one network.
#include <algorithm>
#include <map>

#include "net/addresses/assigned_addresses.h"
#include "net/addresses/interfaces.h"
#include "net/diagnostics/beacon_check.h"
#include "net/diagnostics/examination.h"
#include "net/diagnostics/udp_check.h"

namespace quorate::net {

namespace {

constexpr const char* cost_of_tcp_only =
    "Members fall back to TCP, where a lost packet or a short interruption can cost the lease.";
constexpr const char* udp_firewall_advice =
    "Allow UDP on each member's listening port, in both hosts' firewalls and between them.";
constexpr const char* udp_port_advice =
    "Choose another port in MemberOptions::listen, or stop the process that `ss -lunp` shows.";

/// Appends the first few `subjects` to the text of `finding`, and adds `finding` to `findings`.
/// Does nothing if `subjects` is empty.
void add_listing(Finding finding, const std::vector<std::string>& subjects,
                 std::vector<Finding>& findings) {
    constexpr std::size_t max_listed = 8;
    if (subjects.empty()) return;
    for (std::size_t i = 0; i < std::min(subjects.size(), max_listed); ++i)
        finding.what += (i == 0 ? "" : ", ") + subjects[i];
    if (subjects.size() > max_listed)
        finding.what += " and " + std::to_string(subjects.size() - max_listed) + " more";
    findings.push_back(std::move(finding));
}

Finding judge_further_endpoint(const std::string& endpoint, std::uint16_t listen_port) {
    const std::string what = "this member will also advertise " + endpoint;
    const std::string host = listening_host(endpoint);
    const char* needs_mapping =
        "Peers can use this network only if NAT or port forwarding maps that endpoint to this "
        "member.";
    if (!is_of_this_host(host)) {
        return {"also_advertise", Verdict::warning,
                what + ", but no interface of this host has that address", needs_mapping,
                "Configure the interface, or correct MemberOptions::also_advertise."};
    }
    if (base::parse_endpoint(endpoint).value_or(HostPort{}).port != listen_port) {
        return {"also_advertise", Verdict::warning, what + ", but listens on another port",
                needs_mapping,
                "Use one fixed port in MemberOptions::listen and MemberOptions::also_advertise."};
    }
    for (const Interface& each : interfaces()) {
        if (each.up || !each.is(host)) continue;
        return {"also_advertise", Verdict::warning, what + ", but " + each.name + " is down",
                "This network cannot take over if another one fails.",
                "Check the cable, and run `ip link set " + each.name + " up`."};
    }
    return {"also_advertise", Verdict::ok, what, "", ""};
}

/// Warns if the interface of `endpoint` shares its subnet with another interface. The kernel then
/// sends through only one of the two, so they provide no redundancy.
void judge_subnet(const std::string& endpoint, std::vector<Finding>& findings) {
    const auto address = numeric_address(base::parse_endpoint(endpoint).value_or(HostPort{}));
    const auto all = assigned_addresses();
    if (!address || !all) return;
    const auto own = std::ranges::find_if(
        *all, [&](const AssignedAddress& each) { return same_host(each.address, *address); });
    if (own == all->end()) return;
    const auto other = std::ranges::find_if(*all, [&](const AssignedAddress& each) {
        return each.interface != own->interface && each.prefix_length == own->prefix_length &&
               each.covers(*address);
    });
    if (other == all->end()) return;
    findings.push_back(
        {"also_advertise", Verdict::warning,
         endpoint + " is in the same subnet as " + other->address.host() + " on another interface",
         "The kernel sends through only one of the two, so all paths fail with that cable.",
         "Give each network its own subnet, or bond the interfaces."});
}

}  // namespace

void judge_further_networks(const MemberOptions& member, const BeaconCheck& beacon_check,
                            std::vector<Finding>& findings) {
    if (member.also_advertise.empty()) return;
    if (!member.beacon.empty() && member.seeds.empty() &&
        !beacon_check.beacon().can_use_several_networks()) {
        findings.push_back(
            {"also_advertise", Verdict::warning,
             "the beacon " + member.beacon + " reaches only one network",
             "This member cannot find its group while that network is down.",
             "Set MemberOptions::beacon to a multicast address or 255.255.255.255 without "
             "MemberOptions::beacon_interface, or list seeds on every network."});
    }
    const std::uint16_t port = base::parse_endpoint(member.listen).value_or(HostPort{}).port;
    for (const std::string& endpoint : member.also_advertise) {
        findings.push_back(judge_further_endpoint(endpoint, port));
        judge_subnet(endpoint, findings);
    }
}

void judge_udp(const UdpCheck& udp, const TcpChecks& checks, std::vector<Finding>& findings) {
    const std::string port =
        udp.port() == 0 ? "a UDP port" : "UDP port " + std::to_string(udp.port());
    if (!udp.problem().empty()) {
        findings.push_back({"udp", Verdict::warning, "cannot use " + port + ": " + udp.problem(),
                            cost_of_tcp_only, udp_port_advice});
        return;
    }
    std::vector<std::string> heard;
    std::vector<std::string> silent;
    for (const EndpointCheck& check : checks.all()) {
        if (check.is_connected_doctor())
            (udp.has_heard(check.peer.endpoint) ? heard : silent).push_back(check.peer.endpoint);
    }
    add_listing(
        {"udp", Verdict::warning, port + " seems blocked: no datagram arrived from ",
         cost_of_tcp_only,
         std::string(udp_firewall_advice) + " A doctor sends none if its own UDP port is taken."},
        silent, findings);
    add_listing({"udp", Verdict::ok, port + " receives datagrams from ", "", ""}, heard, findings);
    if (!heard.empty() || !silent.empty()) return;
    findings.push_back(
        {"udp", Verdict::ok,
         "can bind " + port + "; to test the firewall, run the doctor on two hosts at once", "",
         ""});
}

void judge_member_paths(const TcpChecks& checks, std::vector<Finding>& findings) {
    std::vector<std::string> without_socket;
    std::map<MemberId, bool> has_datagrams;
    for (const auto& [id, member] : checks.statuses()) {
        if (!member.datagram_problem.empty())
            without_socket.push_back(member.name + " (" + member.datagram_problem + ")");
        has_datagrams[id] = member.datagram_problem.empty();
    }
    std::map<PathState, std::vector<std::string>> paths;
    std::vector<std::string> blocked;
    for (const auto& [id, member] : checks.statuses()) {
        for (const PathStatus& path : member.paths) {
            const std::string text =
                "from " + member.name + " to " + path.name + " at " + path.endpoint;
            const auto peer = has_datagrams.find(path.id);
            if (path.state != PathState::tcp_only ||
                (has_datagrams[id] && peer == has_datagrams.end())) {
                paths[path.state].push_back(text);
            } else if (has_datagrams[id] && peer->second) {
                blocked.push_back(text);
            }
        }
    }
    const auto warn = [&](const char* what, const std::vector<std::string>& subjects,
                          const char* advice) {
        add_listing({"paths", Verdict::warning, what, cost_of_tcp_only, advice}, subjects,
                    findings);
    };
    add_listing({"paths", Verdict::warning, "the path is down ",
                 "Nothing arrives on this network, or the peer has stalled.",
                 "If the peer responds to `quorate status` on its own host, check the cables, "
                 "switches and firewalls between the two hosts."},
                paths[PathState::down], findings);
    warn("UDP is blocked ", blocked, udp_firewall_advice);
    warn("these members have no UDP socket: ", without_socket, udp_port_advice);
    warn("UDP is blocked, or the peer's UDP port is taken, ", paths[PathState::tcp_only],
         "To identify the cause, list that peer as a seed (MemberOptions::seeds).");
    add_listing({"paths", Verdict::ok, "datagrams pass ", "", ""}, paths[PathState::up], findings);
}

}  // namespace quorate::net
