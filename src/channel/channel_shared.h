// Definitions that several source files of Channel use.
#pragma once

#include "channel/paths.h"

namespace quorate::channel {

/// The limit on bytes in flight as datagrams. It is well below the capacity of a path's token
/// bucket (Path::bucket). If an outage loses all these bytes, enough tokens remain to resend them.
inline constexpr std::size_t most_in_flight = 12 << 10;
/// The number of recent packets that one acknowledgement covers (the bits of Packet::received). The
/// receiver drops older packets, because it cannot distinguish them from replays.
inline constexpr std::uint64_t replay_window = 64;
inline constexpr Nanos keepalive_interval = std::chrono::seconds(1);

/// Returns the time elapsed since `since`, or 0 if `since` is in the future or base::never.
inline Nanos age_of(Nanos since, Nanos now) {
    return since < now ? now - since : Nanos{};
}

}  // namespace quorate::channel
