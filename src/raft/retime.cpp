// Another timing for a node that runs, while others still go by the former one
// (docs/internals/protocol.md, Retiming). What keeps leases apart meanwhile is in promise.cpp.
#include <algorithm>

#include "base/check.h"
#include "raft/raft.h"

namespace quorate::raft {

void Raft::retime(Moment now, Nanos heartbeat, Nanos election_min, Nanos election_max,
                  Index since) {
    QUORATE_CHECK(Nanos{0} < heartbeat && heartbeat < election_min && election_min <= election_max,
                  "a timing is in its order");
    before_retiming_ = {since, promised_for()};
    options_.heartbeat = heartbeat;
    options_.election_min = election_min;
    options_.election_max = election_max;
    // Nobody was silent for too long who kept to the former timing.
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

/// Who promises for less than election_min goes by a faster timing, and must not miss its leader.
/// Anybody may have said so: rounds don't follow each other without a pause.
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
