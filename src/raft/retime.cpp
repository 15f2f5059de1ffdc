// Changes the timeouts of a running node while other nodes may still use the old timeouts. For why
// leases cannot overlap during the change, see promise.cpp and docs/internals/leases.md (Retiming).
#include <algorithm>

#include "base/check.h"
#include "raft/raft.h"

namespace quorate::raft {

void Raft::retime(Moment now, Nanos heartbeat, Nanos election_min, Nanos election_max,
                  Index since) {
    QUORATE_CHECK(Nanos{0} < heartbeat && heartbeat < election_min && election_min <= election_max,
                  "expected 0 < heartbeat < election_min <= election_max");
    before_retiming_ = {since, promised_for()};
    options_.heartbeat = heartbeat;
    options_.election_min = election_min;
    options_.election_max = election_max;
    // Restart the timers, so that this node does not immediately time out a peer that still uses
    // the old timing.
    if (role_ != Role::leader) return arm_election_timer(now);
    leading_.round_due = true;
    leading_.heartbeat_deadline = now.monotonic + between_rounds(now);
    leading_.quorum_deadline = now.monotonic + election_max;
}

void Raft::expect_leases_of(Moment now, Nanos longest) {
    if (std::exchange(longest_lease_, longest) >= longest || doubted_.length == Nanos{0}) return;
    believe_owed(doubted_);
    if (role_ == Role::leader) await_former_leases(now);
}

/// Returns the interval between heartbeat rounds, normally options_.heartbeat. In each
/// acknowledgement, a follower reports `promised_for`: how long it will support no other candidate.
/// A responsive follower that reports less than election_min already uses a faster timing, so the
/// interval is capped at promised_for / 3. The report is untrusted, so the cap is at least 1 ms.
Nanos Raft::between_rounds(Moment now) const {
    Nanos pause = options_.heartbeat;
    for (const auto& [id, progress] : leading_.progress) {
        const bool faster =
            progress.promised_for > Nanos{0} && progress.promised_for < options_.election_min;
        if (!faster || !answers(now, progress)) continue;
        pause = std::min(pause,
                         std::max<Nanos>(progress.promised_for / 3, std::chrono::milliseconds(1)));
    }
    return pause;
}

}  // namespace quorate::raft
