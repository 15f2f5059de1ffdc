// What an examination has heard on the beacon, in words.
#include <algorithm>

#include "net/addresses/interfaces.h"
#include "net/addresses/resolver.h"
#include "net/diagnostics/beacon_check.h"
#include "net/diagnostics/examination.h"

namespace quorate::net {

namespace {

/// How the beacon goes.
struct Path {
    bool multicast = false;
    std::string listen_host;
    bool others_heard = false;
};

/// Says nothing if the beacon's interface was not named.
void examine_interface(const MemberOptions& member, const Path& path,
                       std::vector<Finding>& findings) {
    const std::string& name = member.beacon_interface;
    if (name.empty()) return;
    const auto all = interfaces();
    const auto named = std::find_if(all.begin(), all.end(),
                                    [&](const Interface& each) { return each.name == name; });
    const std::string so = "the beacon interface " + name + " ";
    if (named == all.end()) return;  // the beacon itself has said that there is none
    // The kernel notices a plugged cable up to a second late: who hears somebody knows better.
    if (!named->up && !path.others_heard) {
        findings.push_back({"beacon_interface", Verdict::failed,
                            so + "is down, or its cable is unplugged",
                            "This member cannot send or receive beacon announcements on it.",
                            "Check the cable and run `ip link set " + name +
                                " up`, or choose another interface."});
        return;
    }
    if (path.multicast && !named->multicast && !named->loopback) {
        findings.push_back({"beacon_interface", Verdict::failed, so + "has multicast turned off",
                            "Members cannot discover each other by multicast on this interface.",
                            "Run `ip link set " + name +
                                " multicast on`, choose another interface, or set "
                                "MemberOptions::beacon to a broadcast address."});
        return;
    }
    const bool elsewhere = !is_wildcard(path.listen_host) &&
                           std::none_of(all.begin(), all.end(), [&](const Interface& each) {
                               return each.name == name && each.is(path.listen_host);
                           });
    if (elsewhere) {
        findings.push_back(
            {"beacon_interface", Verdict::warning,
             so + "does not have the address in MemberOptions::listen (" + path.listen_host + ")",
             "Peers that discover this member on that interface may be unable to connect to it.",
             "Unless this is intended, listen on an address of " + name + "."});
        return;
    }
    findings.push_back({"beacon_interface", Verdict::ok, so + "is up", "", ""});
}

Finding judge_others(const BeaconCheck& beacon_check, std::size_t expected) {
    const std::size_t count = beacon_check.count();
    std::string names;
    for (const std::string& name : beacon_check.others())
        names += (names.empty() ? ": " : ", ") + name;
    const std::string heard = count == 0 ? "no peers were heard on the beacon"
                                         : std::to_string(count) +
                                               (count == 1 ? " peer was heard on the beacon"
                                                           : " peers were heard on the beacon") +
                                               names;
    if (count >= expected) return {"beacon_others", Verdict::ok, heard, "", ""};
    return {"beacon_others", Verdict::failed, heard + "; expected " + std::to_string(expected),
            "If the peers are running, their UDP announcements do not reach this host: the hosts "
            "are on different networks, use different beacon addresses or use the wrong interface, "
            "or a firewall, switch or router "
            "blocks broadcast or multicast.",
            "On every host, set MemberOptions::beacon_interface and allow inbound UDP to the "
            "beacon's port. Turn off IGMP snooping on the switches if the network has no IGMP "
            "querier. Alternatively, give every member a seed (MemberOptions::seeds)."};
}

}  // namespace

void judge_beacon(const BeaconCheck& beacon_check, const ExaminationOptions& options,
                  std::vector<Finding>& findings) {
    const MemberOptions& member = options.member;
    const std::size_t expect_others = options.expect_others;
    if (member.beacon.empty()) {
        const bool alone = member.seeds.empty();
        findings.push_back({"beacon", alone ? Verdict::warning : Verdict::ok, "the beacon is off",
                            alone ? "With no beacon and no seeds, this member cannot discover "
                                    "other members unless they contact it first."
                                  : "",
                            alone ? "Add a seed (MemberOptions::seeds), or turn the beacon on "
                                    "(MemberOptions::beacon)."
                                  : ""});
        return;
    }
    const auto digits = numeric_address(base::parse_host_port(member.beacon).value_or(HostPort{}));
    const bool multicast = digits && is_multicast(*digits);
    const std::string interface = beacon_check.beacon().interface();
    const std::string place = member.beacon + (interface.empty() ? "" : " on " + interface);
    if (beacon_check.beacon().lacks_network()) {
        findings.push_back(
            {"beacon", Verdict::failed, beacon_check.problem(),
             "Members on other hosts cannot discover this member.",
             "Plug in the cable and give the interface an IP address (`ip address` lists the "
             "interfaces). A running member starts using the interface automatically."});
    } else if (!beacon_check.problem().empty()) {
        findings.push_back({"beacon", Verdict::failed, beacon_check.problem(),
                            "Without seeds, this member and its peers cannot discover each other.",
                            "Correct MemberOptions::beacon or MemberOptions::beacon_interface (`ip "
                            "address` lists the interfaces), or give every member a seed."});
    } else if (!beacon_check.heard_itself()) {
        findings.push_back(
            {"beacon", Verdict::failed,
             "a test datagram sent to " + place + " was not received, even on this host",
             std::string(multicast ? "Multicast" : "Broadcast") +
                 " is blocked on this host or routed to another interface, so members without "
                 "seeds cannot discover each other.",
             "Allow UDP to that port in this host's firewall, choose the interface with "
             "MemberOptions::beacon_interface, or give every member a seed."});
    } else {
        findings.push_back({"beacon", Verdict::ok,
                            "a test datagram sent to " + place + " was received on this host", "",
                            ""});
    }
    examine_interface(member, {multicast, listening_host(member.listen), beacon_check.count() > 0},
                      findings);
    if (beacon_check.heard_itself() || expect_others > 0) {
        findings.push_back(judge_others(beacon_check, expect_others));
    }
}

}  // namespace quorate::net
