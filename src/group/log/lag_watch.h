// Tracks whether the entries that this member applies are old (docs/internals/polls.md, Late
// results). A *lag* begins at a restart, or after nearly peer_timeout without a leader. The group
// may then have evicted this member, which gets no results of the polls that close in its absence.
//
// The lag ends once the member has applied all that a sync shows to be committed, or has joined
// again. An Append cannot show that, because it may have waited in a buffer since the outage began.
//
// Lives as long as an incarnation.
#pragma once

#include <optional>

#include "group/log/syncs.h"

namespace quorate::group {

class LagWatch : Services {
public:
    LagWatch(const Services& services, Syncs& syncs) : Services(services), syncs_(syncs) {}

    /// Begins a lag. Call it if the incarnation was read from the data directory.
    void begin() {
        lag_ = Lag{.stale_round = syncs_.round()};
        context_.timers.arm(Timer::lag, context_.now());
    }
    /// Call it every heartbeat and on Timer::lag, before Syncs::on_turn(), with
    /// QuorumWatch::leader_heard_at().
    void on_turn(Nanos leader_heard_at);

    /// Returns whether the entry that is being applied may have been committed long ago.
    bool is_lagging();
    /// Returns whether this member may miss results that follow the entry that is being applied.
    bool may_miss_results();
    /// Returns whether the committed entries must wait, because they may close a poll and a pending
    /// sync can still make may_miss_results() false. They wait for at most 2 * election_max.
    bool delays_apply();

private:
    struct Lag {
        std::uint64_t stale_round = 0;  ///< the last sync query from before the lag
        Nanos ask_at = base::long_ago;
        raft::Index end = 0;  ///< the group's commit index after the outage; 0 while it is unknown
        /// The next two fields describe the committed entries up to this index.
        raft::Index scanned = 0;
        raft::Index evicted_at = 0;  ///< not below this member's last Leave; 0 if there is none
        bool has_polls = false;
        Nanos delays_until = base::never;
    };

    void update();
    void scan_committed();
    bool is_silent() const;
    bool is_evicted() const;
    bool has_log_to_end() const;

    Syncs& syncs_;
    Nanos leader_heard_at_ = context_.time.elapsed;  ///< Moment::elapsed, which counts a suspend
    std::optional<Lag> lag_;
};

}  // namespace quorate::group
