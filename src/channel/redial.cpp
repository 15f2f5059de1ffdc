#include "channel/redial.h"

#include <algorithm>
#include <utility>

#include "channel/channel.h"

namespace quorate::channel {

namespace {
/// How long a connection stays on a fallback path before it may return to a preferred
/// (lower-numbered) one. The wait limits redials if the preferred path flaps. This value also caps
/// DialHistory::lossy_hold_off.
constexpr Nanos least_time_on_spare = std::chrono::seconds(10);
/// The initial DialHistory::lossy_hold_off. It is short because a move can fail by chance: if the
/// SYN on the better path is lost, the link reconnects on the lossy path, and should retry soon.
constexpr Nanos first_lossy_hold_off = std::chrono::seconds(1);

bool is_much_worse(double loss, double other) {
    return loss > 3 * other + 0.01;
}

/// Sets how long the next connection must wait before it too may move off a lossy path. The wait
/// grows fourfold with each move that closely follows another.
void note_move_off_lossy_path(DialHistory& history, Nanos now) {
    const bool is_repeated =
        now < std::exchange(history.left_lossy_path_at, now) + 3 * least_time_on_spare;
    history.lossy_hold_off = is_repeated ? std::min(4 * history.lossy_hold_off, least_time_on_spare)
                                         : first_lossy_hold_off;
}
}  // namespace

std::optional<std::size_t> choose_path(const Channel& channel, std::size_t current) {
    const auto paths = channel.paths();
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < paths.size(); ++i) {
        if (paths[i].state != PathState::up) continue;
        if (!best || is_much_worse(paths[*best].loss, paths[i].loss) ||
            (i == current && paths[*best].loss > paths[i].loss + 0.005))
            best = i;
    }
    return best;
}

bool decide_redial(const Channel& channel, const ConnectionState& connection, std::size_t best_path,
                   DialHistory& history, Nanos now) {
    const auto paths = channel.paths();
    const PathState state =
        connection.path < paths.size() ? paths[connection.path].state : PathState::unknown;
    history.path_was_up |= state == PathState::up;
    const bool can_repeat_all = channel.is_up() && channel.keeps_all();
    if (connection.is_open && !can_repeat_all) return false;

    if (!history.segment_limit && connection.is_retransmitting &&
        channel.loses_only_long_packets(now)) {
        history.segment_limit = PacketSize::base_segment;
        return true;
    }
    // A new connection resends a long frame from its start. Require progress between redials, or
    // frequent outages could keep that frame from ever completing.
    const bool has_progressed = history.redialled_at_position != channel.acknowledged();
    // Leave a lossy path only once the connection is lossy_hold_off old. A firewall may block TCP
    // on the better path, so that each redial ends up on the lossy path again. Without the wait,
    // the link would then redial constantly.
    const bool is_lossy = state == PathState::up && connection.is_open &&
                          now >= connection.open_since + history.lossy_hold_off &&
                          is_much_worse(paths[connection.path].loss, paths[best_path].loss);
    const bool is_slow = is_lossy || (connection.is_restored && connection.is_retransmitting);
    if ((connection.is_restored && !connection.is_connected) || (has_progressed && is_slow)) {
        history.redialled_at_position = channel.acknowledged();
        if (is_lossy) note_move_off_lossy_path(history, now);
        return true;
    }
    const bool is_settled =
        connection.is_open && now >= connection.open_since + least_time_on_spare;
    // A path is `down` if its datagrams do not arrive, which has two possible causes:
    // - If datagrams used to arrive, the path has failed. Redial at once.
    // - If they never did, a firewall may block only UDP, and this may be the only path on which
    //   TCP works. Keep the connection for least_time_on_spare before trying `best_path`.
    const bool is_cut =
        state == PathState::down && connection.is_connected && (history.path_was_up || is_settled);
    const bool may_return =
        best_path < connection.path && is_settled && !channel.waits_for_stream();
    return is_cut || may_return;
}

}  // namespace quorate::channel
