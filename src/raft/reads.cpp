// Linearizable reads without a log entry (section 6.4): by one round of heartbeats for all reads
// that wait (ReadIndex).

#include "raft/quorum.h"
#include "raft/raft.h"

namespace quorate::raft {

HeldEntry Raft::confirmation(Moment now) const {
    const bool confirms =
        role_ == Role::follower && !withholding(now) && log_.last_term() == hard_state_.term;
    return confirms ? held_entry(log_.last_index()) : HeldEntry{};
}

Result<> Raft::read(Moment now, std::uint64_t read, MemberId from, const HeldEntry& confirmation) {
    if (role_ != Role::leader) {
        return Error{
            ErrorCode::not_leader,
            "only the leader can serve linearizable reads: send the request to the leader"};
    }
    if (leading_.reads.size() >= options_.max_reads) {
        return Error{ErrorCode::would_block,
                     "too many pending reads: retry when some of them have completed"};
    }
    // The confirmation proves what a reply to a heartbeat would: the follower knew of no later
    // term, and held no entry that a reverted leader lacks or does not know to be committed.
    // While entries are uncommitted, a round commits them, so that the read includes them.
    const auto confirms = [&](MemberId id) { return id == options_.self || id == from; };
    if (confirmation.term == hard_state_.term && commit_index_ == log_.last_index() &&
        established() && log_.term_at(confirmation.index) && !is_dead(from) &&
        confirmation.token == options_.token &&
        confirmation.checksum == log_.checksum_at(confirmation.index) &&
        is_quorum(configuration(), confirms)) {
        reads_ready_.push_back({read, commit_index_});
        // The follower waits until it has applied that index, and no round will announce it.
        leading_.notices.release(now.monotonic, commit_index_);
        return Done{};
    }
    // A request that was sent at this very moment may have been sent before the read was asked for.
    const Nanos since = leading_.last_asked == now.elapsed ? now.elapsed + Nanos{1} : now.elapsed;
    leading_.reads.push_back({read, since});
    leading_.round_due = true;
    return Done{};
}

/// A member that acknowledged a request sent after the read was asked for knew of no later leader
/// then; so what is committed now holds all that was committed when it was asked for.
void Raft::confirm_reads(Moment now) {
    if (leading_.reads.empty() || !established()) return;
    const Nanos confirmed = quorum_value(configuration(), base::long_ago, [&](MemberId id) {
        if (id == options_.self) return now.elapsed;
        const Nanos sent = progress_of(id).promised_sent;
        return fresh(now, sent) ? sent : base::long_ago;
    });
    while (!leading_.reads.empty() && leading_.reads.front().since <= confirmed) {
        reads_ready_.push_back({leading_.reads.front().read, commit_index_});
        leading_.reads.pop_front();
    }
}

void Raft::lose_reads() {
    for (const PendingRead& pending : leading_.reads) reads_lost_.push_back(pending.read);
    leading_.reads.clear();
}

}  // namespace quorate::raft
