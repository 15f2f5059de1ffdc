// What an examination has heard on the beacon, in words.
#include <algorithm>

#include "net/addresses/interfaces.h"
#include "net/addresses/resolver.h"
#include "net/diagnostics/examination.h"
#include "net/diagnostics/hearing.h"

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
    const std::string so = "the interface " + name + " of the beacon ";
    if (named == all.end()) return;  // the beacon itself has said that there is none
    // The kernel notices a plugged cable up to a second late: who hears somebody knows better.
    if (!named->up && !path.others_heard) {
        findings.push_back({"beacon_interface", Verdict::failed,
                            so + "is down, or its cable is not plugged in",
                            "Nobody hears this member there, and it hears nobody.",
                            "Bring it up (ip link set " + name + " up), or choose another one."});
        return;
    }
    if (path.multicast && !named->multicast && !named->loopback) {
        findings.push_back({"beacon_interface", Verdict::failed, so + "has multicast turned off",
                            "Members that meet in a multicast group don't find each other there.",
                            "Turn it on (ip link set " + name +
                                " multicast on), choose another interface, or a broadcast "
                                "address."});
        return;
    }
    const bool elsewhere = !is_wildcard(path.listen_host) &&
                           std::none_of(all.begin(), all.end(), [&](const Interface& each) {
                               return each.name == name && each.is(path.listen_host);
                           });
    if (elsewhere) {
        findings.push_back(
            {"beacon_interface", Verdict::warning,
             so + "is not the one that MemberOptions::listen (" + path.listen_host + ") is on",
             "Who hears the beacon there may not be able to connect to this member.",
             "Listen on an address of " + name + ", unless that is meant so."});
        return;
    }
    findings.push_back({"beacon_interface", Verdict::ok, so + "is up", "", ""});
}

Finding judge_others(const Hearing& hearing, std::size_t expected) {
    const std::size_t count = hearing.count();
    std::string names;
    for (const std::string& name : hearing.others()) names += (names.empty() ? ": " : ", ") + name;
    const std::string heard =
        count == 0 ? "nobody else was heard"
                   : std::to_string(count) +
                         (count == 1 ? " other was heard" : " others were heard") + names;
    if (count >= expected) return {"beacon_others", Verdict::ok, heard, "", ""};
    return {"beacon_others", Verdict::failed,
            heard + ", where " + std::to_string(expected) + " are expected",
            "What is sent on the beacon does not get from host to host: the hosts are on different "
            "networks, on another interface than meant, or a firewall, switch or router between "
            "them blocks broadcast or multicast.",
            "Choose the interface on every host (MemberOptions::beacon_interface), let UDP to the "
            "beacon's port through, turn IGMP snooping without a querier off, or give every member "
            "a seed."};
}

}  // namespace

void judge_beacon(const Hearing& hearing, const ExaminationOptions& options,
                  std::vector<Finding>& findings) {
    const MemberOptions& member = options.member;
    const std::size_t expect_others = options.expect_others;
    if (member.beacon.empty()) {
        const bool alone = member.seeds.empty();
        findings.push_back(
            {"beacon", alone ? Verdict::warning : Verdict::ok, "the beacon is off",
             alone ? "Without a seed either, this member finds nobody by itself." : "",
             alone ? "Name a seed, or turn the beacon on." : ""});
        return;
    }
    const auto digits = numeric_address(base::parse_host_port(member.beacon).value_or(HostPort{}));
    const bool multicast = digits && is_multicast(*digits);
    const std::string interface = hearing.interface();
    const std::string place = member.beacon + (interface.empty() ? "" : " on " + interface);
    if (hearing.lacks_network()) {
        findings.push_back({"beacon", Verdict::failed, hearing.problem(),
                            "Members of other hosts don't find this one.",
                            "Plug the cable in, and give the interface an address (`ip address` "
                            "shows what there is). A member that runs takes it up by itself."});
    } else if (!hearing.problem().empty()) {
        findings.push_back({"beacon", Verdict::failed, hearing.problem(),
                            "Members that have no seeds don't find each other.",
                            "Correct MemberOptions::beacon or MemberOptions::beacon_interface (`ip "
                            "address` shows what there is), or give every member a seed."});
    } else if (!hearing.heard_itself()) {
        findings.push_back(
            {"beacon", Verdict::failed,
             "what was sent to " + place + " was not heard by a second socket of this very host",
             std::string(multicast ? "Multicast" : "Broadcast") +
                 " is blocked here, or goes another way: members without seeds don't find each "
                 "other.",
             "Let UDP to that port through this host's firewall, choose the interface with "
             "MemberOptions::beacon_interface, or give every member a seed."});
    } else {
        findings.push_back(
            {"beacon", Verdict::ok, "what is sent to " + place + " is heard", "", ""});
    }
    examine_interface(member, {multicast, listening_host(member.listen), hearing.count() > 0},
                      findings);
    if (hearing.heard_itself() || expect_others > 0) {
        findings.push_back(judge_others(hearing, expect_others));
    }
}

}  // namespace quorate::net
