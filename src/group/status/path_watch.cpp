#include "group/status/path_watch.h"

#include <algorithm>

namespace quorate::group {

namespace {

constexpr Nanos path_refresh_interval = std::chrono::milliseconds(250);
/// How long a path's new state must persist before it is logged. A path is briefly down whenever
/// the peer's process stalls, which is no network fault.
constexpr Nanos lasting_path_change = std::chrono::seconds(2);

std::string path_change_message(const PathStatus& path) {
    const std::string subject = "the path to " + path.name + " at " + path.endpoint;
    if (path.state != PathState::tcp_only)
        return subject + " is " + std::string(to_string(path.state));
    return subject + " carries only TCP: UDP is blocked, or a UDP port is taken";
}

/// Returns whether the state of `path` indicates a fault of the network. If all paths to a peer are
/// down, the peer may just have been stopped.
bool is_network_fault(const PathStatus& path, const std::vector<PathStatus>& paths) {
    if (path.state != PathState::down) return path.state != PathState::up;
    return std::ranges::any_of(paths, [&](const PathStatus& other) {
        return other.id == path.id && other.state != PathState::down &&
               other.state != PathState::unknown;
    });
}

}  // namespace

void PathWatch::on_heartbeat() {
    if (context_.now() < refresh_at_ && roster_size_ == group_.roster().size()) return;
    refresh_at_ = context_.now() + path_refresh_interval;
    roster_size_ = group_.roster().size();
    GroupMetrics& metrics = context_.measurements.values();
    list_paths(metrics.paths);
    const std::string_view problem = transport_.datagram_problem();
    if (context_.logs(LogModule::net, LogLevel::warning)) {
        log_changes(metrics.paths);
        if (problem != metrics.datagram_problem) {
            context_.log(LogModule::net, LogLevel::warning,
                         problem.empty() ? "the UDP socket is open now" : std::string(problem));
        }
    }
    metrics.datagram_problem = problem;
    metrics.datagram_send_errors = transport_.datagram_send_errors();
}

/// Fills `paths` with at least one path to each peer that Links::measures().
/// Overwrites the entries in place, so that their strings reuse their memory.
void PathWatch::list_paths(std::vector<PathStatus>& paths) const {
    std::size_t count = 0;
    for (const MemberRecord& member : group_.roster()) {
        const std::string& endpoint = sender_.endpoint_of(member.id);
        if (endpoint.empty() || !links_.measures(member.id)) continue;
        const io::MeasuredPath unmeasured{endpoint};
        const std::span<const io::MeasuredPath> measured = transport_.paths(endpoint);
        for (const io::MeasuredPath& each :
             measured.empty() ? std::span(&unmeasured, 1) : measured) {
            if (count == paths.size()) paths.emplace_back();
            PathStatus& path = paths[count++];
            path.id = member.id;
            path.name = member.name;
            path.endpoint = each.endpoint;
            path.state = each.state;
            path.round_trip = each.round_trip;
            path.loss = each.loss;
        }
    }
    paths.resize(count);
}

void PathWatch::log_changes(const std::vector<PathStatus>& paths) {
    const Nanos now = context_.now();
    for (const PathStatus& path : paths) {
        History& history = histories_[path.endpoint];
        history.listed_at = now;
        if (std::exchange(history.current, path.state) != path.state) history.since = now;
        if (path.state == PathState::unknown || now < history.since + lasting_path_change) continue;
        const bool is_fault = is_network_fault(path, paths);
        if (path.state == history.logged && (!is_fault || history.has_warned)) continue;
        history.logged = path.state;
        // The end of a fault is logged at the same level as the fault.
        const bool warns = std::exchange(history.has_warned, is_fault) || is_fault;
        const LogLevel level = warns ? LogLevel::warning : LogLevel::info;
        if (context_.logs(LogModule::net, level))
            context_.log(LogModule::net, level, path_change_message(path));
    }
    std::erase_if(histories_, [now](const auto& entry) { return entry.second.listed_at != now; });
}

}  // namespace quorate::group
