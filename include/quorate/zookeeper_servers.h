// The servers of an ensemble, as ZooKeeper writes them in zoo.cfg and at /zookeeper/config.
//
//   auto ensemble = quorate::parse_ensemble(registry.find("/zookeeper/config").data());
//   if (ensemble) for (const auto& [id, server] : ensemble->servers) std::cout << server.host << '\n';
//
// Any thread. Nothing blocks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "quorate/events.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// HOST:PORT:PORT[:ROLE][;[HOST:]CLIENTPORT]. A host of IPv6 stands in brackets.
struct EnsembleServer {
    std::string host = {};
    std::uint16_t port = 0;           ///< where it listens for the other servers
    std::uint16_t election_port = 0;  ///< clients are told of it; nobody listens there
    bool observes = false;            ///< its role is `observer`, not `participant`
    std::string client_host = {};     ///< empty: the line names none
    std::uint16_t client_port = 0;    ///< 0: the line names none
    bool operator==(const EnsembleServer&) const = default;
};

struct EnsembleConfig {
    std::map<std::uint64_t, EnsembleServer> servers = {};  ///< by the N of server.N
    std::uint64_t version = 0;                             ///< grows with each change

    std::uint32_t participants() const;
    /// Whether server `id` is one of them.
    bool has_participant(std::uint64_t id) const;
};

/// Reads `server.N=…` and `version=HEX`, between line ends or commas. Errors: bad_argument, with a sentence that names
/// the line.
Result<EnsembleConfig> parse_ensemble(std::string_view text);
/// As clients read it at /zookeeper/config. Empty if there are no servers.
std::string to_string(const EnsembleConfig& ensemble);

/// The property that holds a member's server id, the N of `server.N`, if its name is not `server-N`.
inline constexpr const char* server_id_property = "server";
/// Returns the server id from the member's property or name, or nothing if the member is not a server.
std::optional<std::uint64_t> server_id_of(const MemberInfo& member);

}  // namespace quorate
