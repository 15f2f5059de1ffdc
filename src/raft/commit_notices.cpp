#include "raft/commit_notices.h"

#include <algorithm>
#include <utility>

namespace quorate::raft {

namespace {

constexpr int postponing_score = 16;
constexpr int max_score = 64;
constexpr int late_proposal_penalty = 4;
/// How long the leader stops postponing commit notices after they have stalled a proposer.
///
/// Some proposers wait for a follower to apply each entry before they propose the next. A postponed
/// notice stalls such a proposer. The leader counts a stall if the next proposal arrives max_delay
/// or more after a commit. Two stalls less than pause_after_run apart start the pause.
constexpr Nanos pause_after_run = 20 * CommitNotices::max_delay;
/// While commit notices are postponed, an Append with entries carries a new commit index only if
/// the leader last reported one at least this long ago. A follower thus applies entries in batches.
constexpr Nanos notice_interval = std::chrono::microseconds(500);
/// Limits the batch that a follower applies at once, because a large batch delays the follower's
/// next acknowledgement. Once this many committed entries await a notice, the next Append with
/// entries carries the notice, even if notice_interval has not passed.
constexpr Index entries_per_notice = 100;

/// Returns how soon a proposal must follow a commit to count as *prompt*. `entries` is the number
/// of entries committed since the previous proposal. A prompt proposal suggests that the proposer
/// waits only for the leader to commit, not for a follower to apply. Postponing the followers'
/// commit notice does not slow down such a proposer.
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
