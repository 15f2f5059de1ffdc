// Decides when a link replaces its TCP connection because a new one would be faster. The channel
// then repeats the unacknowledged frames. The real transport and the simulator share these rules.
#pragma once

#include <optional>

#include "channel/carrier.h"

namespace quorate::channel {

class Channel;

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
