#include "channel/redial.h"

#include "channel/channel.h"

namespace quorate::channel {

namespace {
/// The minimum age of a connection before it moves back to a preferred (lower-numbered) path, and
/// the minimum time between two moves off lossy paths. Limits redials on a flapping network.
constexpr Nanos least_time_on_spare = std::chrono::seconds(10);

bool is_much_worse(const Path& path, const Path& other) {
    return path.loss > 3 * other.loss + 0.01;
}
}  // namespace

std::optional<std::size_t> choose_path(const Channel& channel, std::size_t current) {
    const auto paths = channel.paths();
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < paths.size(); ++i) {
        if (paths[i].state != PathState::up) continue;
        if (!best || is_much_worse(paths[*best], paths[i]) ||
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
    // Rate-limit moves off a lossy path. If a firewall blocks TCP on the better path, the link ends
    // up on the lossy one again, and would otherwise redial constantly.
    const bool is_lossy = now >= history.left_lossy_path_at + least_time_on_spare &&
                          state == PathState::up && connection.is_open &&
                          is_much_worse(paths[connection.path], paths[best_path]);
    const bool is_slow = is_lossy || (connection.is_restored && connection.is_retransmitting);
    if ((connection.is_restored && !connection.is_connected) || (has_progressed && is_slow)) {
        history.redialled_at_position = channel.acknowledged();
        if (is_lossy) history.left_lossy_path_at = now;
        return true;
    }
    const bool is_settled =
        connection.is_open && now >= connection.open_since + least_time_on_spare;
    // Move off a path that is down, that is, whose datagrams do not arrive. If they never arrived,
    // a firewall may just be blocking UDP there while TCP works. TCP might not work on `best_path`,
    // so in that case stay until the connection is least_time_on_spare old.
    const bool is_cut =
        state == PathState::down && connection.is_connected && (history.path_was_up || is_settled);
    const bool may_return =
        best_path < connection.path && is_settled && !channel.waits_for_stream();
    return is_cut || may_return;
}

}  // namespace quorate::channel
