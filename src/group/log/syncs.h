// Implements sync(), which waits until this member has applied every entry that was committed when
// the request was made. This is ReadIndex (Raft thesis, section 6.4), with one query to the leader
// for all waiting requests.
//
//   syncs.ask(request);             // queues the component's request
//   syncs.on_turn();                // sends one query for all new requests
//   syncs.asked(member, round);     // the leader handles the query
//   syncs.answered(round, index);   // the leader replied with its commit index
//   syncs.applied(index);           // completes the requests that waited for `index`
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "group/core/services.h"

namespace quorate::group {

/// Lives as long as an incarnation.
class Syncs : Services {
public:
    explicit Syncs(const Services& services) : Services(services) {}

    /// Queues a sync request. The request times out at `deadline`, or after request_timeout if that
    /// is earlier.
    void ask(RequestId request, Nanos deadline = base::never);
    /// Queues a sync for an external client. Calls `on_synced` if it completes before `deadline`,
    /// and otherwise nothing. `on_synced` must not call this object.
    void ask_for_client(Nanos deadline, std::function<void()> on_synced);
    /// Queues a sync that has no outcome and only updates is_synced(), unless one is queued
    /// already.
    void ask_for_replicas();
    /// Queues a sync for a backup (storage/write_progress.h), unless one is queued already.
    void ask_for_backup(std::uint64_t ticket);
    /// Returns the ticket of such a sync that has completed since the last call, or 0.
    std::uint64_t take_synced_ticket() { return std::exchange(synced_ticket_, 0); }
    /// Returns whether a sync that began after the last invalidate() has completed.
    bool is_synced() const { return synced_; }
    /// Call when this member may have missed commits, for example after a partition.
    void invalidate() {
        synced_ = false;
        stale_round_ = round_;
    }
    /// Returns the number of the last query that was sent.
    std::uint64_t round() const { return round_; }
    /// Returns the commit index that the leader has reported to a query after number `query`, or 0.
    std::uint64_t commit_index_after(std::uint64_t query) const {
        return answered_ > query ? answered_index_ : 0;
    }
    void on_turn();
    void answered(std::uint64_t round, std::uint64_t index);
    /// Completes the syncs that wait for `index` at most. Returns whether there was one.
    bool applied(std::uint64_t index);

    // ---- the leader's side ----
    /// Starts a Raft read for `member`'s query `round`, which confirms the leadership with a
    /// quorum. If the read fails, the member retries.
    void asked(MemberId member, std::uint64_t round, const raft::HeldEntry& confirmation = {});
    /// Replies to the queries whose reads are ready in `output`, and drops those that failed.
    void answer(const raft::Output& output);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    struct Waiting {
        RequestId request = 0;  ///< 0 unless the component has made the request.
        /// The number of the first query that was sent after this request arrived; 0 if none has
        /// been sent yet.
        std::uint64_t round = 0;
        std::uint64_t index = 0;  ///< The commit index to wait for; 0 if not yet known.
        Nanos deadline{};
        std::function<void()> on_synced = {};
    };

    void add(Waiting sync);
    void query();

    std::vector<Waiting> waiting_;  ///< The pending requests, in order of arrival.
    /// The number of the last query sent to the leader. Its high bits are this member's run, so
    /// that a late reply to a query from before a restart cannot complete a new sync.
    std::uint64_t round_ = context_.numbers_before_run();
    std::uint64_t answered_ = round_;  ///< The number of the last query that the leader answered.
    std::uint64_t answered_index_ = 0;
    Nanos ask_again_at_ = base::never;
    bool synced_ = false;
    std::uint64_t synced_ticket_ = 0;
    Nanos backup_deadline_{};        ///< In the future while a sync for a backup is queued.
    std::uint64_t stale_round_ = 0;  ///< The last query that was sent before invalidate().
    /// For each pending Raft read id, the member that sent the query and the query's number.
    std::map<std::uint64_t, std::pair<MemberId, std::uint64_t>> reads_;
    std::uint64_t last_read_ = 0;
};

}  // namespace quorate::group
