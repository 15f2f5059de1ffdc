// Detects a leader that was reverted to an earlier state together with its memory, as by the
// snapshot of a virtual machine (docs/internals/raft.md, Reverted members).
//
// Such a leader appends other entries under indexes and a term that it has used before, so an index
// and a term no longer identify an entry. Each entry therefore carries a running checksum.
#include <algorithm>
#include <functional>
#include <string_view>

#include "raft/raft.h"

namespace quorate::raft {

/// Returns the checksum of `entry`, which this leader is about to append. Other members only copy
/// and compare the value, so the hash function may differ between builds. Returns 0 for a no-op.
std::uint32_t Raft::next_checksum(const Entry& entry) const {
    if (entry.kind == EntryKind::noop) return 0;
    std::uint64_t sum = log_.checksum_at(log_.last_index());
    const auto add = [&sum](std::uint64_t value) {
        sum = (sum ^ value) * 0x9e3779b97f4a7c15U;
        sum ^= sum >> 32;
    };
    add(std::hash<std::string_view>{}(entry.data.view()));
    if (const Configuration* changed = entry.configuration.get()) {
        for (const MemberId id : changed->everyone()) add(id.high ^ id.low);
        add(changed->voters.size());
        add(changed->seats);
    }
    return std::max(static_cast<std::uint32_t>(sum), 1U);
}

HeldEntry Raft::held_entry(Index index) const {
    const Term term = index == log_.last_index() ? log_.last_term() : *log_.term_at(index);
    return {index, term, log_.terms().token_of(term), log_.checksum_at(index)};
}

/// Returns whether one leader has written both `theirs` and a different entry in this log. Another
/// token means a second leader of the term instead, which TermHistory handles.
bool Raft::is_fork_of_log(const HeldEntry& theirs) const {
    return log_.is_forked_at(theirs.index, theirs.term, theirs.checksum) &&
           !log_.terms().has_other_leader(theirs.term, theirs.token);
}

/// Returns the first index at which `append` is a fork of this log, or 0.
Index Raft::find_fork(const Append& append) const {
    if (is_fork_of_log(
            {append.prev_index, append.prev_term, append.prev_token, append.prev_checksum}))
        return append.prev_index;
    std::uint32_t token = append.prev_token;
    for (const Entry& entry : append.entries) {
        if (entry.index > log_.last_index()) break;
        if (entry.kind == EntryKind::noop) token = entry.token();
        if (is_fork_of_log({entry.index, entry.term, token, entry.checksum})) return entry.index;
    }
    return 0;
}

/// Returns true if `theirs` is an entry that this process has written, but lacks. The member then
/// steps down and, on a voter's evidence, discards its uncommitted entries and withholds its vote.
bool Raft::notices_revert(Moment now, MemberId from, const HeldEntry& theirs) {
    if (led_term_ == 0 || theirs.term != led_term_ || theirs.token != options_.token ||
        log_.last_term() != led_term_)
        return false;
    if (theirs.index <= log_.last_index() && !is_fork_of_log(theirs)) return false;
    ++reverts_noticed_;
    become_follower(now, hard_state_.term, MemberId{});
    // A learner's entries count in no election, so they do not justify discarding any.
    if (!configuration().is_voter(from)) return true;
    // The entries since the revert could win an election against acknowledged ones.
    const Index kept = std::max(commit_index_, leading_.first_own_index);
    if (kept < log_.last_index()) truncate_log(kept + 1);
    // This member's vote no longer protects the entries that it has acknowledged. So the other
    // voters get the time to elect a leader among themselves.
    withhold(now.raw + 2 * options_.election_max);
    led_term_ = 0;
    return true;
}

}  // namespace quorate::raft
