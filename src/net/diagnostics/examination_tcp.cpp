// Turns the results of the TCP connectivity checks into findings. Endpoints with the same result
// share one finding.
#include <algorithm>
#include <cerrno>
#include <functional>
#include <map>
#include <system_error>

#include "net/addresses/interfaces.h"
#include "net/diagnostics/examination.h"
#include "net/diagnostics/tcp_trials.h"

namespace quorate::net {

namespace {

using Called = TrialCall::Answer;
using Trials = std::vector<const Trial*>;

Called answer_to(const Trial& trial) {
    return trial.call ? trial.call->answer() : Called::none_yet;
}

HostPort place_of(const std::string& endpoint) {
    return base::parse_endpoint(endpoint).value_or(HostPort{});
}

Trials those(const Trials& trials, const std::function<bool(const Trial&)>& fits) {
    Trials found;
    for (const Trial* each : trials) {
        if (fits(*each)) found.push_back(each);
    }
    return found;
}

std::string names_of(const Trials& trials) {
    constexpr std::size_t most_named = 8;
    std::string names;
    for (std::size_t i = 0; i < std::min(trials.size(), most_named); ++i) {
        const Heard& who = trials[i]->who;
        names += (i == 0 ? "" : ", ") + who.endpoint;
        if (!who.name.empty()) names += " (" + who.name + ")";
    }
    if (trials.size() <= most_named) return names;
    return names + " and " + std::to_string(trials.size() - most_named) + " more";
}

std::string rule_for(std::uint16_t port) {
    return "with Debian's table of nftables by `nft insert rule inet filter input tcp dport " +
           std::to_string(port) + " accept`";
}

std::string open_it_there(const Trials& trials) {
    return "Let TCP to that port in at that host, " +
           rule_for(place_of(trials.front()->who.endpoint).port) +
           ". If it is let in there, look at what this host lets out, and at firewalls between.";
}

constexpr const char* both_ways =
    " Members connect to each other in both directions, so these can't be in one group.";

Finding judge_seed(const Trial& trial) {
    const std::string& seed = trial.who.endpoint;
    const Called answer = answer_to(trial);
    if (trial.itself) return {"seed", Verdict::ok, seed + " is this member itself", "", ""};
    if (answer == Called::greeted || answer == Called::no_greeting) {
        return {"seed", Verdict::ok, "somebody listens at " + seed, "", ""};
    }
    if (answer == Called::refused) {
        return {"seed", Verdict::warning, "nobody listens at " + seed + " now",
                "A seed need not be up yet, but one of them has to be some time.",
                "Start a member there, or correct the seed. If one runs there, a firewall rejects "
                "TCP to that port."};
    }
    const std::string how = answer == Called::unreachable
                                ? ": " + std::generic_category().message(trial.call->error())
                                : " within 2 s";
    return {"seed", Verdict::warning, "no answer from " + seed + how,
            "The host is down, its name can't be resolved, or a firewall blocks TCP out to it.",
            "Try to ping the host. " + open_it_there({&trial})};
}

/// Adds findings for endpoints that refuse connections or lead back to this host. `heard` holds the
/// checks of peers that have announced themselves; `one_host` is true if the beacon is on the
/// loopback.
void judge_refusals(const Trials& heard, bool one_host, std::vector<Finding>& findings) {
    Trials elsewhere;
    Trials rejected;
    Trials ended;
    for (const Trial* each : heard) {
        if (!each->itself && answer_to(*each) != Called::refused) continue;
        const bool loopback = !one_host && is_loopback(place_of(each->who.endpoint).host);
        (loopback || each->itself ? elsewhere
         : each->refused_alive    ? rejected
                                  : ended)
            .push_back(each);
    }
    if (!rejected.empty()) {
        findings.push_back(
            {"tcp_out", Verdict::failed,
             "TCP from this host out to " + names_of(rejected) + " is blocked: it is refused",
             std::string("Somebody is heard from there, so a firewall rejects the connection, or "
                         "the endpoint that is told is wrong.") +
                 both_ways,
             open_it_there(rejected)});
    }
    if (!elsewhere.empty()) {
        findings.push_back({"tcp_out", Verdict::warning,
                            "what is heard of " + names_of(elsewhere) + " leads to this host",
                            "If that is another host, nobody else can connect to it.",
                            "Give it an address of the network by MemberOptions::listen."});
    }
    if (!ended.empty()) {
        findings.push_back({"tcp_out", Verdict::warning,
                            "TCP to " + names_of(ended) + " is refused, and it is heard no more",
                            "It has ended meanwhile, most likely.", "Try again."});
    }
}

void judge_way_out(const Trials& others, std::vector<Finding>& findings) {
    std::map<std::string, Trials> blocked;  // keyed by the description of the failure
    Trials untried;
    for (const Trial* each : others) {
        if (!each->heard_at) continue;  // judge_seed() reports on seeds
        const Called answer = answer_to(*each);
        const int error = each->call ? each->call->error() : 0;
        if (answer == Called::none_yet || error == EMFILE || error == ENFILE) {
            untried.push_back(each);
        } else if (answer == Called::silence) {
            blocked["no answer within 2 s"].push_back(each);
        } else if (answer == Called::unreachable) {
            blocked[std::generic_category().message(error)].push_back(each);
        }
    }
    for (const auto& [how, trials] : blocked) {
        const bool no_route = trials.front()->call->error() == ENETUNREACH;
        findings.push_back(
            {"tcp_out", Verdict::failed,
             "TCP from this host out to " + names_of(trials) + " is blocked: " + how,
             (no_route ? "This host has no route to the address that is told."
                       : "Somebody is heard from there, so a firewall is in the way, or the "
                         "address that is told is on another network.") +
                 std::string(both_ways),
             no_route ? "Let that host tell its address on this network, by MemberOptions::listen "
                        "or MemberOptions::beacon_interface; or add a route."
                      : open_it_there(trials)});
    }
    if (!untried.empty()) {
        findings.push_back({"tcp_out", Verdict::warning,
                            "TCP to " + names_of(untried) + " could not be tried",
                            "The name can't be resolved here, or time or file descriptors ran out.",
                            "See that this host knows the name, and try again."});
    }
    const auto mute =
        those(others, [](const Trial& each) { return answer_to(each) == Called::no_greeting; });
    if (!mute.empty()) {
        findings.push_back({"tcp_out", Verdict::warning,
                            "TCP gets to " + names_of(mute) + ", but no member greets there",
                            "The process is stopped or overloaded, or it is another program.",
                            "Look at who listens there, by `ss -ltnp`."});
    }
    const auto reached =
        those(others, [](const Trial& each) { return answer_to(each) == Called::greeted; });
    if (reached.empty()) return;
    findings.push_back(
        {"tcp_out", Verdict::ok, "TCP gets from this host out to " + names_of(reached), "", ""});
}

void judge_way_in(const Trials& others, const MemberOptions& member, const std::string& endpoint,
                  std::vector<Finding>& findings) {
    const auto with = [&](Passage passage) {
        return those(others, [&](const Trial& each) { return each.short_in == passage; });
    };
    if (const auto silent = with(Passage::lost); !silent.empty()) {
        const std::uint16_t port = place_of(member.listen).port;
        std::string advice =
            port == 0 ? "Choose a port by MemberOptions::listen, and let TCP to it in at this host."
                      : "Let TCP to port " + std::to_string(port) + " in at this host, " +
                            rule_for(port) + ".";
        advice += " If it is let in here, look at what the others let out, and at their routes.";
        if (member.security.enabled())
            advice += " A member with another Security::token is silent, too.";
        findings.push_back(
            {"tcp_in", Verdict::failed,
             "TCP in to this host's " + endpoint + " is blocked: no connection came from " +
                 names_of(silent),
             std::string("A firewall is in the way, or that address is not on their network.") +
                 both_ways,
             advice});
    }
    std::map<std::string, Trials> not_asked;
    for (const Trial* each : others) {
        if (!each->not_asked.empty()) not_asked[each->not_asked].push_back(each);
    }
    for (const auto& [why, trials] : not_asked) {
        findings.push_back({"tcp_in", Verdict::warning,
                            "TCP in from " + names_of(trials) + " was not tried: " + why,
                            "A member with these options can't be in one group with it.",
                            "If it is meant to be, correct that."});
    }
    if (const auto came = with(Passage::arrived); !came.empty()) {
        findings.push_back({"tcp_in", Verdict::ok,
                            "TCP gets in to " + endpoint + " from " + names_of(came), "", ""});
    }
}

void judge_long_packets(const Trials& others, std::vector<Finding>& findings) {
    const auto out = [&](Passage passage) {
        return those(others, [&](const Trial& each) {
            return each.call && each.call->long_packet() == passage;
        });
    };
    const auto in = [&](Passage passage) {
        return those(others, [&](const Trial& each) { return each.long_in == passage; });
    };
    const auto ways = [&](Passage passage) {
        const Trials to = out(passage);
        const Trials from = in(passage);
        if (to == from) return to.empty() ? "" : "out to and in from " + names_of(to);
        return (to.empty() ? "" : "out to " + names_of(to)) +
               (to.empty() || from.empty() ? "" : ", and ") +
               (from.empty() ? "" : "in from " + names_of(from));
    };
    const std::string packets = "packets of full size (over 1,400 bytes) ";
    if (const std::string lost = ways(Passage::lost); !lost.empty()) {
        findings.push_back(
            {"long_packets", Verdict::failed, packets + "are dropped on the way " + lost,
             "Short ones pass, so members meet. But a connection stalls at its first long message, "
             "and the group loses members and recovers every few seconds. A switch, tunnel or "
             "firewall takes less than the hosts' MTU, and no ICMP message tells them.",
             "Give all hosts an MTU that the whole way takes (`ip link set eth0 mtu 1400`; `ping "
             "-M do -s 1372 HOST` tries that one), or let ICMP's \"fragmentation needed\" and "
             "\"packet too big\" through."});
    } else if (const std::string passed = ways(Passage::arrived); !passed.empty()) {
        findings.push_back({"long_packets", Verdict::ok, packets + "get " + passed, "", ""});
    }
}

}  // namespace

void judge_trials(const TcpTrials& trials, const ExaminationOptions& options,
                  std::vector<Finding>& findings) {
    const MemberOptions& member = options.member;
    const std::string& endpoint = trials.endpoint();
    Trials all;
    for (const Trial& each : trials.all()) {
        if (each.seed) findings.push_back(judge_seed(each));
        all.push_back(&each);
    }
    const Trials others = those(all, [](const Trial& each) { return !each.itself; });
    const std::size_t before = findings.size();
    // If the beacon is on, judge_beacon() checks the expected number of peers instead.
    if (member.beacon.empty() && trials.met() < options.expect_others) {
        findings.push_back(
            {"tcp_out", Verdict::failed,
             "TCP led to " + std::to_string(trials.met()) + " others, where " +
                 std::to_string(options.expect_others) + " are expected",
             "They don't run, or a firewall blocks TCP between the hosts.",
             "Name them by MemberOptions::seeds, and let TCP to each one's port in."});
    }
    const auto beacon = base::parse_host_port(member.beacon);
    judge_refusals(those(all, [](const Trial& each) { return each.heard_at.has_value(); }),
                   beacon && is_loopback(beacon->host), findings);
    judge_way_out(others, findings);
    if (trials.left_some_out()) {
        findings.push_back(
            {"tcp_out", Verdict::warning,
             "only the first " + std::to_string(TcpTrials::most) + " endpoints were tried",
             "A firewall at one of the others goes unnoticed.",
             "Run the doctor on a host that you doubt, too."});
    }
    const bool tried = findings.size() > before;
    if (!tried && !endpoint.empty() && !is_loopback(place_of(endpoint).host)) {
        findings.push_back({"tcp_out", Verdict::warning, "TCP was not tried: nobody else was met",
                            "One host alone can't tell whether a firewall is in the way.",
                            "Run the doctor while a member runs on another host, or on two hosts "
                            "at once with ExaminationOptions::expect_others 1."});
    }
    if (tried && endpoint.empty()) {
        findings.push_back({"tcp_in", Verdict::warning,
                            "TCP in to this host was not tried: " + member.listen + " can't be had",
                            "Whether this host's firewall lets others in is not known.",
                            "If a member runs here, run the doctor on another host: it tries the "
                            "way to that member."});
    }
    judge_way_in(others, member, endpoint, findings);
    judge_long_packets(others, findings);
}

}  // namespace quorate::net
