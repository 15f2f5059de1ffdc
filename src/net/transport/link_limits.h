// Defines the limits on outgoing links and their send queues.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace quorate::net {

struct LinkLimits {
    /// The maximum number of links. Endpoints are learned from the network, so their number must be
    /// bounded. The default exceeds the largest group (1000 members) plus its observers.
    std::size_t links = 2048;
    std::size_t link_messages = 16384;  ///< the maximum number of frames queued on one link
    /// The maximum bytes queued on one link; an empty queue always accepts one frame
    std::size_t link_bytes = 256 << 20;
    std::size_t frame_bytes = 64 << 20;  ///< the maximum frame size; longer frames are rejected
    /// The lower bound on the connect timeout when redialling an endpoint that was connected
    /// before.
    std::chrono::nanoseconds redial_after = std::chrono::seconds(1);
    std::uint8_t dscp = 0;
};

/// The maximum number of temporary connections per second that StreamLinks::knock() opens. Beacon
/// announcements trigger them and can be forged, so the rate must be limited.
inline constexpr std::size_t knocks_a_second = 64;

}  // namespace quorate::net
