#include "quorate/zookeeper_servers.h"

#include <algorithm>
#include <optional>

#include "support/hex.h"
#include "support/number.h"
#include "support/safe_text.h"
#include "zookeeper/server/lists.h"

namespace quorate {

namespace {

using support::parse_number;
using zookeeper::take_item;

/// Removes a leading "HOST:" from `text` and returns HOST. Returns an empty string if the host is
/// missing or invalid.
std::string take_host(std::string_view& text) {
    const std::size_t colon = text.find(':', text.starts_with('[') ? text.find(']') : 0);
    if (colon == text.npos) return {};
    const std::string_view host = text.substr(0, colon);
    text.remove_prefix(colon + 1);
    return host.find_first_of(" \t|=") == host.npos ? std::string(host) : std::string();
}

std::optional<EnsembleServer> server_in(std::string_view text) {
    EnsembleServer server;
    std::string_view among_servers = take_item(text, ";");
    server.host = take_host(among_servers);
    server.port = parse_number<std::uint16_t>(take_item(among_servers, ":")).value_or(0);
    const auto election_port = parse_number<std::uint16_t>(take_item(among_servers, ":"));
    server.observes = among_servers == "observer";
    const bool has_role = server.observes || among_servers == "participant";
    if (server.host.empty() || server.port == 0 || !election_port) return std::nullopt;
    if (!has_role && !among_servers.empty()) return std::nullopt;
    server.election_port = *election_port;
    std::string_view for_clients = take_item(text, "");
    if (for_clients.empty()) return server;
    const bool names_host = for_clients.find(':') != for_clients.npos;
    server.client_host = take_host(for_clients);
    const auto client_port = parse_number<std::uint16_t>(for_clients);
    if (!client_port || (names_host && server.client_host.empty())) return std::nullopt;
    server.client_port = *client_port;
    return server;
}

}  // namespace

std::uint32_t EnsembleConfig::participants() const {
    return static_cast<std::uint32_t>(std::count_if(
        servers.begin(), servers.end(), [](const auto& each) { return !each.second.observes; }));
}

bool EnsembleConfig::has_participant(std::uint64_t id) const {
    const auto found = servers.find(id);
    return found != servers.end() && !found->second.observes;
}

Result<EnsembleConfig> parse_ensemble(std::string_view text) {
    constexpr std::string_view prefix = "server.";
    EnsembleConfig ensemble;
    while (!text.empty()) {
        std::string_view value = take_item(text, "\n,");
        if (value.empty()) continue;
        const std::string name(take_item(value, "="));
        const auto version = parse_number<std::uint64_t>(value, 16);
        if (name == "version" && version) {
            ensemble.version = *version;
            continue;
        }
        const auto id =
            name.starts_with(prefix)
                ? parse_number<std::uint64_t>(std::string_view(name).substr(prefix.size()))
                : std::nullopt;
        if (!id) {
            return Error{ErrorCode::bad_argument,
                         support::excerpt(name) +
                             " is not a valid server key: expected server.N, where N is a number"};
        }
        const auto server = server_in(value);
        if (!server) {
            return Error{ErrorCode::bad_argument,
                         name + " has the invalid value \"" + support::excerpt(value) +
                             "\": expected HOST:PORT:PORT[:ROLE][;[HOST:]CLIENTPORT]"};
        }
        if (ensemble.servers.emplace(*id, *server).first->second != *server) {
            return Error{ErrorCode::bad_argument, "server." + std::to_string(*id) +
                                                      " is defined twice: remove or renumber one"};
        }
    }
    return ensemble;
}

std::string to_string(const EnsembleConfig& ensemble) {
    std::string text;
    for (const auto& [id, server] : ensemble.servers) {
        text += "server." + std::to_string(id) + '=' + server.host + ':' +
                std::to_string(server.port) + ':' + std::to_string(server.election_port) +
                (server.observes ? ":observer" : ":participant");
        if (server.client_port != 0) {
            // Curator connects to this address, so always include a host.
            text += ';' + (server.client_host.empty() ? server.host : server.client_host) + ':' +
                    std::to_string(server.client_port);
        }
        text += '\n';
    }
    if (!text.empty()) support::append_hex(text += "version=", ensemble.version, 1);
    return text;
}

std::optional<std::uint64_t> server_id_of(const MemberInfo& member) {
    constexpr std::string_view prefix = "server-";
    for (const Property& property : member.properties) {
        if (property.name == server_id_property) return parse_number<std::uint64_t>(property.value);
    }
    if (!member.name.starts_with(prefix)) return std::nullopt;
    return parse_number<std::uint64_t>(std::string_view(member.name).substr(prefix.size()));
}

}  // namespace quorate
