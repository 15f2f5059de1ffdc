// Linearizable reads without a log entry (section 6.4): by one round of heartbeats for all reads
// that wait (ReadIndex).

#include "raft/quorum.h"
#include "raft/raft.h"

namespace quorate::raft {

Result<> Raft::read(Moment now, std::uint64_t read) {
    if (role_ != Role::leader) {
        return Error{
            ErrorCode::not_leader,
            "only the leader can serve linearizable reads: send the request to the leader"};
    }
    if (leading_.reads.size() >= options_.max_reads) {
        return Error{ErrorCode::would_block,
                     "too many pending reads: retry when some of them have completed"};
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
