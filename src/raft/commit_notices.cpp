#include "raft/commit_notices.h"

#include <algorithm>
#include <utility>

namespace quorate::raft {

namespace {

constexpr int postponing_score = 16;
constexpr int max_score = 64;
constexpr int late_proposal_penalty = 4;
/// After two stalls within this period, the leader sends every notice at once for at least the same
/// period.
///
/// A *stall* is a gap of max_delay or more between a commit and the next proposal while notices are
/// postponed. It suggests that the proposer was waiting for a follower to apply the entry, and so
/// was delayed by the postponed notice.
constexpr Nanos pause_after_run = 20 * CommitNotices::max_delay;
/// Lets followers apply entries in batches. While notices are postponed, Appends with entries
/// repeat the old commit index until this long after the last notice.
constexpr Nanos notice_interval = std::chrono::microseconds(500);
/// Limits the batch that a follower applies at once, because a large batch delays the follower's
/// next acknowledgement. Once this many committed entries await a notice, the next Append with
/// entries carries the notice, even if notice_interval has not passed.
constexpr Index entries_per_notice = 100;

/// Returns the longest gap between a commit and the next proposal for which that proposal counts as
/// *prompt*. So short a gap suggests that the proposer does not wait for followers to apply its
/// entries, in which case postponing notices does not delay it.
///
/// `entries` is the number of entries committed since the previous proposal.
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
