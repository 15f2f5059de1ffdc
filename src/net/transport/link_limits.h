// How much may wait for other members. Plain values.
#pragma once

#include <chrono>
#include <cstddef>

namespace quorate::net {

struct LinkLimits {
    /// Above the largest group (1000 members) and its observers; endpoints come from the network,
    /// so their number has to end somewhere.
    std::size_t links = 2048;
    std::size_t link_messages = 16384;   ///< frames waiting on one link
    std::size_t link_bytes = 256 << 20;  ///< their bytes; one frame may always wait
    std::size_t frame_bytes = 64 << 20;  ///< longer ones are refused
    /// How long most dials wait for a host that has been silent.
    std::chrono::nanoseconds redial_after = std::chrono::seconds(1);
};

/// Knocks at forged endpoints cost a connection each.
inline constexpr std::size_t knocks_a_second = 64;

}  // namespace quorate::net
