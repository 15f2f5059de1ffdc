// Tracks this member's timing (heartbeat and timeouts), which the group can change at run time
// (docs/internals/leases.md, Retiming). The current value is context.timing(). A member in an
// incarnation learns of a change from the state machine. A member that is in no incarnation learns
// of a change from its peers' HelloReplies.
//
//   timings.follow(index);  // after a Retime is applied or a snapshot is installed
//   timings.consider(from, reply, is_joining);  // outside an incarnation, for each valid reply
//   if (auto finish = timings.finish()) propose(*finish);
#pragma once

#include <optional>
#include <utility>

#include "group/core/services.h"
#include "wire/frame.h"

namespace quorate::group {

/// Adjusts the `spec` of `peer` for comparison with this member's. Two members converge on one
/// timing if either knows of a run-time timing change, and the group is not leaderless. The result
/// then has this member's timing, so that a difference does not count as a mismatch.
GroupSpec spec_once_retimed(const Context& context, GroupSpec spec, const wire::Standing& standing);
/// Returns whether this member's state or log contains a timing change, committed or not.
bool is_retimed(const GroupState& group);

class RetimingTracker : Services {
public:
    explicit RetimingTracker(const Services& services) : Services(services) {}

    /// Begins the startup wait: for election_min, this member grants no vote and no lease. Before a
    /// restart, it may have granted a leader a lease that has not expired yet. If
    /// `has_state`, the caller must call recovered() before it enters the stored incarnation.
    void started(bool has_state);
    /// Takes the stored timing if the configured one is only for a founding, and begins its wait.
    void recovered(const Timing& stored);

    // ---- in an incarnation ----
    /// Adopts the timing of the state machine, which reflects the log up to `index`. Does nothing
    /// if this member knows of no run-time timing change.
    void follow(raft::Index index);
    /// Extends the startup wait to the longest election_min in the log, because this member may
    /// have granted a lease of that length before a restart. Does nothing if the timing was never
    /// changed. Call it after joining or after recovering from disk.
    void extend_startup_wait();
    /// Makes this member, as the new leader, assume that earlier leases may last for the longest
    /// election_min in its log. An earlier leader may have used a timing that this member has not
    /// applied yet.
    void begins_to_lead() { expect_leases_of(longest_in_log()); }
    /// Returns the FinishRetime for the leader to propose once all leases granted under the
    /// previous, slower timing have expired, and again every election_max until it is applied.
    /// Returns nullopt otherwise.
    std::optional<consensus::FinishRetime> finish();

    // ---- outside an incarnation ----
    /// Adopts the peer's timing if the peer is a leader that holds a lease, or if its timing is
    /// newer. While `is_joining`, a newer timing counts only if the peer has a quorum. Also extends
    /// the startup wait to the peer's election_min. Does nothing if neither member knows of a
    /// timing change, or if the specs differ in more than size and timing.
    void consider(MemberId from, const wire::HelloReply& reply, bool is_joining);

private:
    /// Returns whether the configured timing applies only to a group that this member founds.
    bool adopts_timing() const { return context_.options.member.waits_for_place; }
    /// Adopts `timing`. Returns true if it differs from the previous timing.
    bool take(const Timing& timing, std::uint32_t retimings);
    void withhold_for(Nanos promise);
    void expect_leases_of(Nanos longest);
    Nanos longest_in_log() const;

    Nanos started_at_{};  ///< The time when this member started (Moment::raw).
    /// The leader's wait for old leases to expire after the Retime at index `since`.
    struct Wait {
        IncarnationId incarnation;
        raft::Term term = 0;
        raft::Index since = 0;
        Nanos until{};  ///< When to propose FinishRetime, or to propose it again (Moment::elapsed).
    } wait_;
};

}  // namespace quorate::group
