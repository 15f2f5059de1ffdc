// Decides which commit index a leader reports to its followers.
//
// A leader normally sends a *notice* of each commit at once, in an Append without entries. Under
// steady load, however, a new proposal arrives just after each commit. Once the leader detects this
// pattern, it postpones notices so that Appends with entries can carry them. That spares each
// follower a frame and a wake-up per commit.
//
// Notices of sporadic commits are never postponed. Reporting an older index is always safe.
#pragma once

#include <chrono>

#include "raft/types.h"

namespace quorate::raft {

class CommitNotices {
public:
    static constexpr Nanos max_delay = std::chrono::milliseconds(1);

    void note_commit(Nanos now, Index entries);
    void note_proposal(Nanos now);
    /// Stops postponing notices, at least until index() reaches `awaited`. Call it if a follower
    /// may be waiting to learn that the entry at `awaited` is committed.
    void interrupt(Index awaited);

    /// Advances index() to `commit`, unless the notice can be postponed. `has_new_entries` is true
    /// if Appends with entries are about to be sent, and could carry the notice.
    void update(Nanos now, Index commit, bool has_new_entries);
    /// Advances index() to `commit` unconditionally.
    void release(Nanos now, Index commit);

    /// Returns the commit index to put into Appends.
    Index index() const { return index_; }
    /// Returns the time by which the caller must call release(), or base::never if no notice is
    /// postponed.
    Nanos deadline() const { return deadline_; }

private:
    Index index_ = 0;
    Index awaited_ = 0;
    Nanos released_at_ = base::long_ago;
    Nanos deadline_ = base::never;
    Nanos committed_at_ = base::long_ago;
    Index committed_since_proposal_ = 0;
    /// Notices are postponed only while this score is at least postponing_score. The score rises
    /// when a proposal arrives soon after a commit (see prompt_within()), and falls when the
    /// proposal arrives later.
    int score_ = 0;
    Nanos paused_until_ = base::long_ago;
};

}  // namespace quorate::raft
