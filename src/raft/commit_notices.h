// Decides which commit index a leader reports to its followers.
//
// A leader normally reports each commit at once, in an Append without entries. After a run of
// proposals that each closely followed a commit, it expects another one, and lets an Append with
// entries carry the index instead. That spares each follower a frame and a wake-up per commit.
// Sporadic commits are never postponed. Reporting an older index is always safe.
#pragma once

#include <chrono>

#include "raft/types.h"

namespace quorate::raft {

class CommitNotices {
public:
    static constexpr Nanos max_delay = std::chrono::milliseconds(1);

    void note_commit(Nanos now, Index entries);
    void note_proposal(Nanos now);
    /// Ends the run, because a follower may be waiting for an entry up to `awaited`.
    void interrupt(Index awaited);

    /// Advances index() to `commit`, unless that can wait. `has_new_entries` is true if Appends
    /// are about to be sent anyway.
    void update(Nanos now, Index commit, bool has_new_entries);
    /// Advances index() to `commit` unconditionally.
    void release(Nanos now, Index commit);

    /// Returns the commit index to put into Appends.
    Index index() const { return index_; }
    /// Returns when release() must be called at the latest, or base::never.
    Nanos deadline() const { return deadline_; }

private:
    Index index_ = 0;
    Index awaited_ = 0;
    Nanos released_at_ = base::long_ago;
    Nanos deadline_ = base::never;
    Nanos committed_at_ = base::long_ago;
    Index committed_since_proposal_ = 0;
    int score_ = 0;  ///< rises with each prompt proposal, and falls with each late one
    Nanos paused_until_ = base::long_ago;
};

}  // namespace quorate::raft
