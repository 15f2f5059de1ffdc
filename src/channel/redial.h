// Decides when a link replaces its TCP connection because a new one would be faster. The channel
// then repeats the unacknowledged frames. The real transport and the simulator share these rules.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "channel/carrier.h"

namespace quorate::channel {

class Channel;

/// Bounds on the redial backoff. It starts short, for members that start together, and grows for
/// peers that stay down.
inline constexpr Nanos first_pause = std::chrono::milliseconds(10);
inline constexpr Nanos longest_pause = std::chrono::milliseconds(250);
inline constexpr std::size_t rounds_a_long_dial = 64;
/// After this many failed TCP dials to each of a peer's addresses, the link stops sending frames
/// over UDP too. Large log entries travel only over TCP, so a leader without TCP cannot replicate
/// them, yet its UDP heartbeats would keep it in office. Once the heartbeats stop, the followers
/// time out and elect another leader.
inline constexpr std::size_t rounds_without_tcp = 16;
/// How long a backlog waits for a second connection. This covers a handshake on a LAN, where
/// election timeouts are too short for TCP to repair a lost one.
inline constexpr Nanos handshake_head_start = std::chrono::milliseconds(5);
inline constexpr Nanos dead_check_interval = std::chrono::milliseconds(500);

/// Returns the current backoff, and doubles `pause` up to `longest_pause`.
inline Nanos lengthen(Nanos& pause) {
    return std::exchange(pause, std::min(2 * pause, longest_pause));
}

/// The state that a link keeps between calls of decide_redial().
struct DialHistory {
    /// The value of Channel::acknowledged() at the last redial caused by an outage or packet loss
    std::optional<Position> redialled_at_position;
    /// True if datagrams have worked on the connection's path. The link clears it when it dials.
    bool path_was_up = false;
    Nanos left_lossy_path_at = base::long_ago;
    /// The minimum age of a connection before it moves off a lossy path.
    Nanos lossy_hold_off{};
    /// The TCP maximum segment size for new connections, set once an MTU black hole has stalled a
    /// connection.
    ///
    /// It is never cleared, because the black hole might not be detected again: detection relies on
    /// the loss of long datagrams, and none are sent while TCP is stuck on a long frame.
    std::optional<std::size_t> segment_limit;
};

struct ConnectionState {
    std::size_t path = 0;
    bool is_connected = false;  ///< TCP's handshake is complete
    bool is_open = false;       ///< ZMTP's handshake is complete too
    Nanos open_since{};
    /// True if an outage has just ended, and was long enough to make TCP back off.
    bool is_restored = false;
    /// True if TCP's retransmission timer has expired. decide_redial() ignores this field unless
    /// `is_restored` or Channel::loses_only_long_packets() is true. In other cases, the caller can
    /// skip the system call that determines it.
    bool is_retransmitting = false;
};

/// Returns the best path for a connection that now uses path `current`, or nullopt if no path is
/// up. Prefers the lowest-numbered path that is up, unless another path has clearly less loss.
/// Hysteresis keeps a connection from alternating between similar paths.
std::optional<std::size_t> choose_path(const Channel& channel, std::size_t current);

/// Returns true if the link must abort its connection and dial `best_path`, the result of
/// choose_path(). Updates `history`.
bool decide_redial(const Channel& channel, const ConnectionState& connection, std::size_t best_path,
                   DialHistory& history, Nanos now);

}  // namespace quorate::channel
