// Parses and formats an ensemble's server list, in the format that ZooKeeper uses in zoo.cfg and at
// /zookeeper/config.
//
//   auto ensemble = quorate::parse_ensemble(registry.find("/zookeeper/config").data());
//   if (ensemble) for (const auto& [id, server] : ensemble->servers) std::cout << server.host << '\n';
//
// Any thread may call these functions, and none of them blocks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "quorate/events.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// One server, written as HOST:PORT:PORT[:ROLE][;[HOST:]CLIENTPORT]. An IPv6 host is enclosed in
/// brackets.
struct EnsembleServer {
    std::string host = {};
    std::uint16_t port = 0;  ///< the port for connections from the other servers
    /// ZooKeeper's leader election port. Quorate reports it to clients, but does not listen on it.
    std::uint16_t election_port = 0;
    bool observes = false;  ///< true if the role is `observer`, false if `participant`
    std::string client_host = {};  ///< the host for clients; empty if not specified
    std::uint16_t client_port = 0;  ///< the port for clients; 0 if not specified
    bool operator==(const EnsembleServer&) const = default;
};

struct EnsembleConfig {
    std::map<std::uint64_t, EnsembleServer> servers = {};  ///< keyed by the N of server.N
    std::uint64_t version = 0;  ///< increases with each reconfiguration

    /// Returns the number of servers that are not observers.
    std::uint32_t participants() const;
    /// Returns true if server `id` is a participant, and false if it is an observer or unknown.
    bool has_participant(std::uint64_t id) const;
};

/// Parses `server.N=…` and `version=HEX` entries, separated by newlines or commas. If an entry is
/// invalid, fails with bad_argument and a message that names the entry.
Result<EnsembleConfig> parse_ensemble(std::string_view text);
/// Returns `ensemble` in the format of /zookeeper/config, or an empty string if it has no servers.
std::string to_string(const EnsembleConfig& ensemble);

/// The member property that holds the server id (the N of `server.N`) of a member that is not named
/// `server-N`.
inline constexpr const char* server_id_property = "server";
/// Returns the member's server id: the value of its server_id_property if it has one, and otherwise
/// the N of the name `server-N`. Returns an empty optional if that yields no number.
std::optional<std::uint64_t> server_id_of(const MemberInfo& member);

}  // namespace quorate
