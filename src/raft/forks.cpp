// Detects a leader that was reverted to an earlier state together with its memory, as by the
// snapshot of a virtual machine (docs/internals/raft.md, Reverted members).
//
// Such a leader appends other entries under indexes and a term that it has used before, so an index
// and a term no longer identify an entry. Each entry therefore carries a running checksum.
#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <limits>
#include <string_view>

#include "raft/raft.h"

namespace quorate::raft {

namespace {

void mix(std::uint64_t& sum, std::uint64_t value) {
    sum = (std::rotl(sum, 29) ^ value) * 0x9e3779b97f4a7c15U;
}

/// Uses eight independent sums, because std::hash waits for each multiplication in turn.
void mix(std::uint64_t& sum, std::string_view bytes) {
    constexpr std::size_t word = sizeof(std::uint64_t);
    std::array<std::uint64_t, 8> sums{};
    mix(sum, bytes.size());
    for (; bytes.size() >= sizeof sums; bytes.remove_prefix(sizeof sums)) {
        for (std::size_t i = 0; i < sums.size(); ++i)
            mix(sums[i], base::load_le64(bytes.data() + i * word));
    }
    for (const std::uint64_t each : sums) mix(sum, each);
    mix(sum, std::hash<std::string_view>{}(bytes));
}

}  // namespace

/// Returns the first checksum of `run`, which this leader is about to append. It covers the whole
/// run, so that the checksum of each entry does. Other members only copy and compare the value, so
/// the hash function may differ between builds. Returns 0 for a no-op.
std::uint32_t Raft::next_checksum(const Run& run) const {
    if (run.kind == EntryKind::noop) return 0;
    std::uint64_t sum = log_.checksum_at(log_.last_index());
    mix(sum, run.data.stored().view());
    if (run.size() > 1) mix(sum, run.data.starts());
    if (const Configuration* changed = run.configuration.get()) {
        for (const MemberId id : changed->everyone()) mix(sum, id.high ^ id.low);
        mix(sum, changed->voters.size());
        mix(sum, changed->seats);
    }
    // No checksum of the run may wrap around to 0.
    const auto highest =
        static_cast<std::uint32_t>(std::numeric_limits<std::uint32_t>::max() - run.size());
    return std::clamp<std::uint32_t>(static_cast<std::uint32_t>(sum >> 32), 1, highest);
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
    if (append.prev_index >= log_.last_index()) return 0;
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
