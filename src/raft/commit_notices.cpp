#include "raft/commit_notices.h"

#include <algorithm>
#include <utility>

namespace quorate::raft {

namespace {

constexpr int postponing_score = 16;
constexpr int max_score = 64;
constexpr int late_proposal_penalty = 4;
/// The minimum time for which postponing stays off after it has stalled a proposer.
///
/// A proposer may wait for a follower to apply each entry before it proposes the next, so a
/// postponed notice stalls it. While postponing, the leader counts a gap of max_delay or more
/// between a commit and the next proposal as a stall. Two stalls within this period turn postponing
/// off.
constexpr Nanos pause_after_run = 20 * CommitNotices::max_delay;
/// The usual time between notices while the leader postpones them. In between, even Appends with
/// entries repeat the old commit index, so that followers apply entries in batches.
constexpr Nanos notice_interval = std::chrono::microseconds(500);
/// Once this many committed entries await a notice, the next Append with entries carries it,
/// regardless of notice_interval. Applying a larger batch would delay the follower's next
/// acknowledgement.
constexpr Index entries_per_notice = 100;

/// Returns how soon after a commit the next proposal must arrive to count as *prompt*. A prompt
/// proposer is probably not waiting for followers, so postponed notices will not slow it down.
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
