// Describes the network paths from a member to its peers, for monitoring. Group::metrics() and
// Inspector::status() return these values. See docs/how-to/plant_networks.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "quorate/id.h"
#include "quorate/spec.h"

namespace [[gnu::visibility("default")]] quorate {

enum class PathState : std::uint8_t {
    /// The path has not been measured yet, or cannot be: without datagrams, only the path that
    /// carries the TCP connection has a known state.
    unknown,
    up,        ///< the peer acknowledges datagrams on this path
    tcp_only,  ///< TCP works, but UDP is blocked, a UDP port is taken, or the peer's version has no datagrams
    down,      ///< the peer does not respond on this path
};
std::string_view to_string(PathState state);

/// The path from a member to one endpoint of a peer.
struct PathStatus {
    MemberId id;           ///< the peer's id
    std::string name;      ///< the peer's name
    std::string endpoint;  ///< the peer's `advertise`, or one of its `also_advertise`
    PathState state = PathState::unknown;
    Duration round_trip{};  ///< smoothed; zero unless the path is up
    /// The share of recent datagrams that the peer missed, from 0 to 1; zero unless the path is up.
    double loss = 0;
};

}  // namespace quorate
