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
    /// The path has not been measured yet, or cannot be measured. Measuring needs UDP. Without UDP,
    /// only the path of the TCP connection has a known state, and the other paths are `unknown`.
    unknown,
    up,        ///< the peer acknowledges datagrams on this path
    /// The path carries TCP but no datagrams, because UDP is blocked or a UDP port is already in use.
    tcp_only,
    down,      ///< the peer does not respond on this path
};
std::string_view to_string(PathState state);

/// The path from a member to one endpoint of a peer.
struct PathStatus {
    MemberId id;           ///< the peer's id
    std::string name;      ///< the peer's name
    /// The peer's address on this path: its option `advertise`, or an entry of `also_advertise`.
    std::string endpoint;
    PathState state = PathState::unknown;
    Duration round_trip{};  ///< the smoothed round-trip time; zero unless the path is up
    /// The share of recent datagrams that the peer missed, from 0 to 1; zero unless the path is up.
    double loss = 0;
};

}  // namespace quorate
