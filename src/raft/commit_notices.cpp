#include "raft/commit_notices.h"

#include <algorithm>
#include <utility>

namespace quorate::raft {

namespace {

constexpr int postponing_score = 16;
constexpr int max_score = 64;
constexpr int late_proposal_penalty = 4;
/// How long the leader goes back to sending every commit notice at once, after postponed notices
/// have stalled a proposer twice within this same duration.
///
/// A postponed notice stalls a proposer that waits for a follower to apply each entry before it
/// proposes the next. The leader counts a stall if the next proposal arrives max_delay or more
/// after a commit.
constexpr Nanos pause_after_run = 20 * CommitNotices::max_delay;
/// While commit notices are postponed, an Append with entries carries a new commit index only if
/// the leader last reported one at least this long ago. A follower thus applies entries in batches.
constexpr Nanos notice_interval = std::chrono::microseconds(500);
/// Once this many committed entries are unreported, the leader does not wait for notice_interval.
/// Applying a larger batch would delay the follower's next acknowledgement.
constexpr Index entries_per_notice = 100;

/// Returns the longest gap between a commit of `entries` entries and the next proposal for which
/// the proposal counts as prompt. A prompt proposal suggests that the proposer waits only for the
/// leader to commit, not for a follower to apply. Postponing the followers' commit notice does not
/// slow down such a proposer.
Nanos prompt_within(Index entries) {
    return std::chrono::microseconds(200 + 10 * std::min<Index>(entries, 30));
}

}  // namespace

void CommitNotices::note_commit(Nanos now, Index entries) {
    committed_at_ = now;
    committed_since_proposal_ += entries;
}

void CommitNotices::note_proposal(Nanos now) {
    const Index entries = std::exchange(committed_since_proposal_, 0);
    if (entries == 0) return;
    const Nanos gap = now - committed_at_;
    const bool postpones = score_ >= postponing_score;
    if (gap > prompt_within(entries)) {
        score_ = gap >= pause_after_run ? 0 : std::max(score_ - late_proposal_penalty, 0);
        if (!postpones || gap < max_delay) return;
        if (now < std::exchange(paused_until_, now + pause_after_run)) score_ = 0;
    } else if (postpones || now >= paused_until_) {
        score_ = std::min(score_ + 1, max_score);
    }
}

void CommitNotices::interrupt(Index awaited) {
    awaited_ = awaited;
    score_ = 0;
}

void CommitNotices::update(Nanos now, Index commit, bool has_new_entries) {
    if (commit == index_) return;
    // Each new commit advances `committed_at_`, so a stream of commits could postpone the notice
    // forever. The second limit, counted from the last notice, prevents that.
    deadline_ = std::min(committed_at_ + max_delay, released_at_ + 2 * max_delay);
    const bool is_carried = has_new_entries && (commit - index_ >= entries_per_notice ||
                                                now >= released_at_ + notice_interval);
    if (score_ < postponing_score || index_ < awaited_ || is_carried || now >= deadline_)
        release(now, commit);
}

void CommitNotices::release(Nanos now, Index commit) {
    index_ = commit;
    released_at_ = now;
    deadline_ = base::never;
}

}  // namespace quorate::raft
