#include "zookeeper/serving/member_metrics.h"

#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <optional>

namespace quorate::serving {

namespace {

/// Returns the number of samples above `bound`, which must be one of the bucket boundaries.
std::uint64_t count_above(const DurationHistogram& histogram, Duration bound) {
    std::uint64_t count = 0;
    for (std::size_t i = 1; i < DurationHistogram::ranges; ++i) {
        if (DurationHistogram::bounds_ns[i - 1] >= bound.count()) count += histogram.in_range(i);
    }
    return count;
}

std::optional<std::size_t> count_open_descriptors() {
    constexpr const char* folder = "/proc/self/fd";
    // Since Linux 6.2, the directory's size is the number of open descriptors. Prefer that, because
    // listing 10,000 entries takes milliseconds.
    struct stat about {};
    if (stat(folder, &about) == 0 && about.st_size > 0) {
        return static_cast<std::size_t>(about.st_size);
    }
    std::error_code error;
    std::size_t count = 0;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error)) {
        ++count;
    }
    if (error || count == 0) return std::nullopt;
    return count - 1;  // exclude the descriptor used for the listing
}

}  // namespace

void add_group_metrics(const GroupStatus& status, const GroupMetrics& group,
                       zookeeper::MetricTable& to) {
    to.gauge("global_sessions", group.client_sessions, "Client sessions across all servers.");
    to.gauge("quorum_size", status.size,
             "Configured number of servers in the ensemble, excluding observers.");
    to.counter("commit_count", group.commit_index, "Committed log entries.");
    to.counter("proposal_count", group.proposals.count,
               "Commands proposed while this server was leader.");
    to.summary("election_time", group.election_duration.sum(), group.election_duration.count(),
               "Time from the start of an election until the new leader is known, in ms.");
    to.summary("fsynctime", group.disk_syncs.sum(), group.disk_syncs.count(),
               "Time to write log entries and sync them to disk, in ms.");
    to.counter("fsync_threshold_exceed_count",
               count_above(group.disk_syncs, std::chrono::seconds(1)),
               "Log syncs to disk that took more than one second.");
}

void add_leader_metrics(const GroupStatus& status, const GroupMetrics& group,
                        zookeeper::MetricTable& to) {
    std::size_t heard = 0;
    std::size_t voters = 0;
    std::size_t without_seat = 0;
    std::size_t observers = 0;
    for (const MemberInfo& member : status.members) {
        if (member.id == status.id || !member.alive) continue;
        ++heard;
        const bool keeps_up = std::any_of(
            group.peers.begin(), group.peers.end(),
            [&](const PeerMetrics& peer) { return peer.id == member.id && peer.keeps_up; });
        if (keeps_up)
            ++(member.role == Role::observer ? observers : member.voter ? voters : without_seat);
    }
    to.gauge("learners", heard, "Other servers in contact with the leader, including observers.");
    to.gauge("followers", heard,
             "Alias of the learners metric; ZooKeeper used this name up to 3.5.");
    to.gauge("synced_followers", voters, "Voting followers that are in sync with the leader.");
    to.gauge("synced_non_voting_followers", without_seat,
             "Non-voting followers that are in sync with the leader.");
    to.gauge("synced_observers", observers, "Observers that are in sync with the leader.");
    to.gauge("pending_syncs", group.syncs_waiting,
             "Sync requests waiting for confirmation by a quorum.");
    const auto size = [&](std::size_t bytes) {
        return group.proposals.count == 0 ? -1 : static_cast<std::int64_t>(bytes);
    };
    to.gauge("last_proposal_size", size(group.proposals.last),
             "Size of the last proposal in bytes, or -1 if there was none.");
    to.gauge("min_proposal_size", size(group.proposals.least),
             "Size of the smallest proposal in bytes, or -1 if there was none.");
    to.gauge("max_proposal_size", size(group.proposals.most),
             "Size of the largest proposal in bytes, or -1 if there was none.");
}

void add_process_metrics(zookeeper::MetricTable& to) {
    if (const auto open = count_open_descriptors()) {
        to.gauge("open_file_descriptor_count", *open,
                 "File descriptors that the process has open.");
    }
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
        to.gauge("max_file_descriptor_count", limit.rlim_cur,
                 "Maximum number of file descriptors that the process may open.");
    }
}

}  // namespace quorate::serving
