// Decides when a member of a pair may run the command that switches the other machine off
// (docs/internals/pairs.md, Fencing). It does no I/O and reads no clock.
//
// After a cut cable, both members see a silent peer. So they take *turns*, each one delay long. A
// *round* has six turns, counted from the start of the silence, and a member's *rank* selects one:
//
//   0       the leader of the current term, even if it has stepped down for lack of a quorum
//   1       its follower
//   2 or 3  by member id, if the roles are unknown, or an earlier fence may still be under way
//   4 or 5  by member id, if this process was paused and may have missed its turn
//
// Invariant: the two members' turns never coincide, and each attempt ends within its turn.
#pragma once

#include <optional>

#include "quorate/events.h"

namespace quorate::standby {

class FenceSchedule {
public:
    explicit FenceSchedule(Duration delay) : delay_(delay) {}

    /// Follows the member's status. Call it at least once per heartbeat.
    void update(Duration now, const GroupStatus& status);
    void on_leader_elected(Duration now, ElectionTrigger trigger);

    /// Returns when the next attempt may begin, which is `now` or later, or Duration::max() unless
    /// the peer is silent. A member that is not fit to drive the plant skips the first round.
    Duration next_attempt_at(Duration now, bool is_fit) const;
    /// Starts an attempt that is due, and returns the time by which it must have ended.
    Duration begin_attempt(Duration now);
    /// Ends an attempt whose command has succeeded. Returns false if the peer may have been heard
    /// meanwhile. Its machine may then have been switched on again, so the success proves nothing.
    bool confirm(Duration now);
    void on_failure(Duration now);

private:
    struct Leadership {
        IncarnationId incarnation;
        std::uint64_t term = 0;
        MemberId leader;
    };

    Duration round() const { return 6 * delay_; }
    bool fits_kept_turn(Duration start) const;
    void notice_pause(Duration now, const Timing& timing);
    int rank(Duration now, const GroupStatus& status) const;

    Duration delay_;
    Leadership known_;  ///< the latest term whose leader this member has seen
    bool has_seen_election_ = false;
    std::optional<Duration> updated_at_;
    Duration paused_rank_until_ = Duration::min();
    /// Until this time, the peer may be in a turn from an earlier silence.
    Duration doubtful_until_ = Duration::min();

    std::optional<Duration> first_turn_;  ///< the start of this member's first turn in this silence
    /// The end of the turn of the latest attempt. The member keeps that turn even if the silence is
    /// interrupted, because the other member lets it pass.
    Duration kept_until_ = Duration::min();
    Duration expected_{};  ///< how long an attempt in that turn is expected to take
    Duration attempt_at_{};
    Duration retry_at_ = Duration::min();
    bool stayed_silent_ = false;
};

}  // namespace quorate::standby
