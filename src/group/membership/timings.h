// Tracks the timing (heartbeat and timeouts) that this member uses when a group changes it at run
// time (docs/internals/protocol.md, Retiming). The current value is context.timing(). In an
// incarnation it comes from the state machine; otherwise it is the latest timing that a peer
// reported.
//
//   timings.follow(index);            // after a Retime is applied or a snapshot is installed
//   timings.consider(from, reply);    // outside an incarnation, for each valid HelloReply
//   if (auto finish = timings.finish()) propose(*finish);
//
// Owned by a single GroupLoop.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/membership/promises.h"
#include "wire/frame.h"

namespace quorate::group {

/// Returns the peer's spec, with this member's timing substituted if the two members will converge
/// on one timing.
GroupSpec spec_once_retimed(const Context& context, const wire::HelloReply& reply);
/// Returns whether this member's state or log contains a timing change, committed or not.
bool is_retimed(const GroupState& group);

class Timings {
public:
    /// `changed` is called after context.timing() has changed.
    Timings(Context& context, const GroupState& group, Promises& promises,
            std::function<void()> changed)
        : context_(context), group_(group), promises_(promises), changed_(std::move(changed)) {}

    /// Begins the startup wait, during which promises made by this member's previous process
    /// expire.
    void started();

    // ---- in an incarnation ----
    /// Adopts the timing of the state machine, which reflects the log up to `index`.
    void follow(raft::Index index);
    /// Extends the startup wait to the longest election_min in the log, since the previous process
    /// may have made promises of that length. Call it after joining or after recovering from disk.
    void extend_startup_wait();
    /// Makes a new leader allow for the longest lease in its log. An earlier leader may have used a
    /// timing that this member has not applied yet.
    void begins_to_lead() { expect_leases_of(longest_in_log()); }
    /// Returns the FinishRetime for the leader to propose once all leases granted under the
    /// previous, slower timing have expired. Returns nullopt otherwise.
    std::optional<consensus::FinishRetime> finish();

    // ---- outside an incarnation ----
    /// Adopts the peer's timing if the peer is a leader that holds a lease, or if its timing is
    /// newer. While `is_joining`, a newer timing counts only if the peer has a quorum. Also extends
    /// the startup wait to the peer's election_min.
    void consider(MemberId from, const wire::HelloReply& reply, bool is_joining);

private:
    /// Adopts `timing`. Returns true if it differs from the previous timing.
    bool take(const Timing& timing, std::uint32_t retimings);
    void withhold_for(Nanos promise);
    void expect_leases_of(Nanos longest);
    Nanos longest_in_log() const;

    Context& context_;
    const GroupState& group_;
    Promises& promises_;
    const std::function<void()> changed_;
    Nanos started_at_{};  ///< The time when this member started (Moment::raw).
    /// The leader's wait for old leases to expire after the Retime at index `since`.
    struct Wait {
        IncarnationId incarnation;
        raft::Term term = 0;
        raft::Index since = 0;
        Nanos until{};  ///< The end of the wait (Moment::elapsed).
    } wait_;
};

}  // namespace quorate::group
