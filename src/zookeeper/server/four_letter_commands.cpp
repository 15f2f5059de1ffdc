#include "zookeeper/server/four_letter_commands.h"

#include <algorithm>
#include <array>
#include <map>

#include "registry/pages.h"
#include "support/hex.h"
#include "support/milliseconds.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

namespace {

constexpr std::array<std::string_view, 14> known_commands = {"ruok", "srvr", "stat", "mntr", "isro",
                                                             "envi", "conf", "cons", "wchs", "wchc",
                                                             "wchp", "dump", "srst", "crst"};
/// The ZooKeeper version that the server reports. Clients use it to decide which features to use.
constexpr std::string_view like_version = "3.8.4-quorate, built on 2026-12-20 00:00 UTC";

std::string hexadecimal(std::uint64_t number) {
    std::string text = "0x";
    support::append_hex(text, number, 1);
    return text;
}

std::string ms_text(base::Nanos time) {
    return std::to_string(support::whole_ms(time));
}

/// Formats the average latency in milliseconds, with one decimal place.
std::string average_ms(const TrafficStats& stats) {
    const auto ns =
        stats.answered == 0 ? 0 : stats.total.count() / static_cast<std::int64_t>(stats.answered);
    const std::string tenths = std::to_string(ns / 100'000);
    return (tenths.size() > 1 ? tenths.substr(0, tenths.size() - 1) : "0") + '.' + tenths.back();
}

/// Formats `value` with three decimal places, independently of the locale.
std::string with_fraction(double value) {
    const auto thousandths = static_cast<std::uint64_t>(value * 1000);
    return std::to_string(thousandths / 1000) + '.' +
           std::to_string(1000 + thousandths % 1000).substr(1);
}

}  // namespace

bool FourLetterCommands::is_command(std::string_view text) {
    return std::find(known_commands.begin(), known_commands.end(), text) != known_commands.end();
}

std::string FourLetterCommands::answer(std::string_view word) const {
    // Answer "ruok" even without a quorum, since it only reports that the process is alive. An
    // orchestrator restarts a server that fails this check. It might also wait for the first server
    // to pass before it starts the second, which the quorum needs.
    if (word == "ruok") return "imok";
    const std::string version(like_version);
    const auto& allowed = server_.settings_.words;
    // Clients in read-only mode send "isro" to find a server that accepts writes again.
    const bool may_be_asked =
        word == "isro" || std::any_of(allowed.begin(), allowed.end(), [&](const std::string& each) {
            return each == word || each == "*";
        });
    if (!may_be_asked) {
        return std::string(word) + " is not executed because it is not in the whitelist.\n";
    }
    if (!server_.store_.mode()) {
        if (word == "isro") return server_.store_.changed_at() > 0 ? "ro" : "null";
        return "This ZooKeeper instance is not currently serving requests\n";
    }
    if (word == "isro") return "rw";
    if (word == "srvr") return "Zookeeper version: " + version + '\n' + state();
    if (word == "stat") {
        return "Zookeeper version: " + version + "\nClients:\n" + connections(false) + '\n' +
               state();
    }
    if (word == "mntr") return metrics();
    if (word == "envi") return "Environment:\nzookeeper.version=" + version + '\n';
    if (word == "conf") return settings();
    if (word == "cons") return connections(true) + '\n';
    if (word == "wchs") return watches();
    if (word == "wchc") return watches_by_session() + '\n';
    if (word == "wchp") return watches_by_path() + '\n';
    if (word == "dump") return sessions();
    if (word == "srst") {
        server_.stats_ = {};
        return "Server stats reset.\n";
    }
    for (const auto& [id, client] : server_.clients_) client->stats = {};
    return "Connection stats reset.\n";
}

std::string FourLetterCommands::mode() const {
    switch (server_.store_.mode().value_or(Store::Mode::standalone)) {
        case Store::Mode::leader:
            return "leader";
        case Store::Mode::follower:
            return "follower";
        case Store::Mode::observer:
            return "observer";
        case Store::Mode::standalone:
            break;
    }
    return "standalone";
}

std::string FourLetterCommands::state() const {
    std::size_t under_way = 0;
    for (const auto& [id, client] : server_.clients_) under_way += client->under_way.size();
    const registry::Node& root = server_.store_.tree().root();
    const TrafficStats& stats = server_.stats_;
    return "Latency min/avg/max: " + ms_text(stats.least) + '/' + average_ms(stats) + '/' +
           ms_text(stats.most) + "\nReceived: " + std::to_string(stats.received) +
           "\nSent: " + std::to_string(stats.sent) +
           "\nConnections: " + std::to_string(server_.clients_.size()) +
           "\nOutstanding: " + std::to_string(under_way) +
           "\nZxid: " + hexadecimal(server_.store_.changed_at()) + "\nMode: " + mode() +
           "\nNode count: " + std::to_string(server_.seen_.count_below(root, "/") + 1) + '\n';
}

std::string FourLetterCommands::metrics() const {
    std::string text =
        "zk_version\t" + std::string(like_version) + "\nzk_server_state\t" + mode() + '\n';
    // Metric collectors expect a decimal fraction in every average, and integers everywhere else.
    const auto add = [&](const std::string& name, double value) {
        text += "zk_" + name + '\t' +
                (name.starts_with("avg_") ? with_fraction(value)
                                          : std::to_string(static_cast<std::int64_t>(value))) +
                '\n';
    };
    for (const ServerMetric& metric : server_.metrics()) {
        if (metric.kind != ServerMetric::Kind::summary) {
            add(metric.name, metric.value);
            continue;
        }
        const auto count = static_cast<double>(metric.count);
        add("avg_" + metric.name, metric.value / std::max(count, 1.0));
        add("cnt_" + metric.name, count);
        add("sum_" + metric.name, metric.value);
    }
    return text;
}

std::string FourLetterCommands::settings() const {
    const Settings& settings = server_.settings_;
    std::string text;
    for (const auto& [name, value] : settings.shown) text += name + '=' + value + '\n';
    return text + "tickTime=" + ms_text(settings.tick) +
           "\nminSessionTimeout=" + ms_text(settings.shortest()) +
           "\nmaxSessionTimeout=" + ms_text(settings.longest()) + '\n';
}

std::string FourLetterCommands::connections(bool in_detail) const {
    std::string text;
    for (const auto& [id, client] : server_.clients_) {
        const TrafficStats& stats = client->stats;
        const bool has_session = client->session.id != 0;
        text += " /" + client->address + ':' + std::to_string(client->port) + '[' +
                (has_session ? '1' : '0') + "](queued=" + std::to_string(client->under_way.size()) +
                ",recved=" + std::to_string(stats.received) + ",sent=" + std::to_string(stats.sent);
        if (in_detail && has_session) {
            text += ",sid=" + hexadecimal(client->session.id) +
                    ",lop=" + std::to_string(static_cast<int>(client->last_operation)) +
                    ",to=" + ms_text(client->session.timeout) +
                    ",lcxid=" + hexadecimal(static_cast<std::uint32_t>(client->last_xid)) +
                    ",lzxid=" + hexadecimal(client->last_zxid) +
                    ",llat=" + ms_text(client->last_took) + ",minlat=" + ms_text(stats.least) +
                    ",avglat=" + average_ms(stats) + ",maxlat=" + ms_text(stats.most);
        }
        text += ")\n";
    }
    return text;
}

std::string FourLetterCommands::watches() const {
    const Watches& watches = server_.watches_;
    return std::to_string(watches.connections()) + " connections watching " +
           std::to_string(watches.paths()) +
           " paths\nTotal watches:" + std::to_string(watches.size()) + '\n';
}

std::string FourLetterCommands::watches_by_session() const {
    std::string text;
    for (const ConnectionId id : server_.watches_.watching()) {
        text += hexadecimal(server_.clients_.at(id)->session.id) + '\n';
        for (const std::string_view path : server_.watches_.paths_of(id)) {
            text += '\t' + std::string(path) + '\n';
        }
    }
    return text;
}

std::string FourLetterCommands::watches_by_path() const {
    std::string text;
    server_.watches_.each([&](std::string_view path, const std::vector<ConnectionId>& watching) {
        text += std::string(path) + '\n';
        for (const ConnectionId id : watching) {
            text += '\t' + hexadecimal(server_.clients_.at(id)->session.id) + '\n';
        }
    });
    return text;
}

std::string FourLetterCommands::sessions() const {
    std::string text =
        "Sessions on this server (" + std::to_string(server_.by_session_.size()) + "):\n";
    for (const auto& [session, id] : server_.by_session_) text += hexadecimal(session) + '\n';
    std::map<SessionId, std::vector<std::string>> owned;
    const registry::Subtree whole{"/", registry::max_depth};
    registry::read_subtrees(server_.store_.tree(), {{&whole, 1}},
                            [&](const std::string& path, const registry::Node& node, auto) {
                                if (node.session != 0) owned[node.session].push_back(path);
                            });
    text +=
        "ephemeral nodes dump:\nSessions with Ephemerals (" + std::to_string(owned.size()) + "):\n";
    for (const auto& [session, paths] : owned) {
        text += hexadecimal(session) + ":\n";
        for (const std::string& path : paths) text += '\t' + path + '\n';
    }
    return text;
}

}  // namespace quorate::zookeeper
