// Decides whether the component may act as the leader. The component is given Raft's leader lease
// only while it is responsive and this member is up to date (docs/internals/leases.md, The
// component's lease).
//
//   leadership.on_turn();                          // before Raft runs: may decline leadership
//   const Nanos until = leadership.lease_until();  // the lease that may be published
//   leadership.shown(until);                       // after publishing: posts LeaseChanged
//
// Owned by a single GroupLoop.
#pragma once

#include "group/core/context.h"
#include "group/core/group_state.h"

namespace quorate::group {

class Leadership {
public:
    Leadership(Context& context, const GroupState& group, const io::Mailbox& mailbox)
        : context_(context), group_(group), mailbox_(mailbox) {}

    /// Records whether the replicas with ReplicatedOptions::required_for_lease have caught up
    /// enough for this member to lead and to hold the lease.
    ///
    /// `synced` is a generation number (io::MachineView::synced). It drops to 0 when this member
    /// loses contact with the group, and gets a new value after the next sync with the leader. A
    /// replica that caught up in an earlier generation may have missed commands, so it must catch
    /// up again before this member gets the lease.
    void follow_replicas(std::span<const io::LocalReplica> replicas, std::uint64_t synced);
    /// The conditions that apply once the component has called Group::set_ready() (loop/program.h).
    struct ProgramRules {
        bool declines = false;
        /// While false, the component gets no lease. While true, Raft does not transfer leadership.
        bool is_active = false;
        bool names_successor = false;  ///< True if the active component is asked to resign.
        std::uint8_t priority = 0;     ///< Replaces MemberOptions::priority.
    };
    void follow_program(const ProgramRules& rules);
    void on_turn();
    Nanos next_deadline() const;
    /// Returns whether the component has exceeded component_timeout, as of on_turn().
    bool is_hung() const { return hung_; }
    bool has_ready_replicas() const { return replicas_ready_; }
    /// Returns whether this member declines leadership.
    bool declines() const { return declines_ || (program_ && program_->declines); }

    /// Records that the component no longer relies on the lease that was published to it.
    void release();
    /// Releases the lease and declines leadership for `pause`.
    void resign(Nanos pause);

    /// Returns when the component's lease ends (Moment::elapsed), or long_ago if there is no lease.
    /// Invariant: the result is never later than Raft::lease_until().
    Nanos lease_until() const;
    /// Like lease_until(), but also if the program is not active yet.
    Nanos offered_until() const;
    void shown(Nanos until);
    /// Returns whether the published lease is running.
    bool is_held() const { return context_.time.elapsed < shown_until_; }
    /// Returns the value of GroupStatus::successor.
    MemberId successor() const;
    /// Returns whether the component may still rely on a published lease
    /// (MemberOptions::keeps_lease). While this is true, this member must send neither TimeoutNow
    /// nor Farewell, because either lets another member take the lease early.
    bool is_kept() const { return context_.time.elapsed < kept_until_; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    /// Returns the time at which the component counts as hung if it stays unresponsive, or never if
    /// component_timeout is off.
    Nanos hung_at() const;
    void report_lease();
    void update_raft() const;

    Context& context_;
    const GroupState& group_;
    const io::Mailbox& mailbox_;
    bool hung_ = false;
    // Whether the state machine replicas have caught up enough for this member to be elected
    // (`replicas_ready_`) and to hold the lease (`replicas_current_`). See follow_replicas().
    bool replicas_ready_ = true;
    bool replicas_current_ = true;
    /// True on a tie-breaker, if the component is hung or has resigned, or if `replicas_ready_` is
    /// false.
    bool declines_ = false;
    /// When the pause that was passed to resign() ends (CLOCK_MONOTONIC).
    Nanos resigned_until_ = base::long_ago;
    Nanos shown_until_ = base::long_ago;  ///< The end of the published lease (Moment::elapsed).
    /// The latest end of any lease published to the component (Moment::elapsed). It is long_ago
    /// after release(), and always without keeps_lease.
    Nanos kept_until_ = base::long_ago;
    LeaseChanged reported_;
    std::optional<ProgramRules> program_;  ///< Empty until the component reports its readiness.
};

}  // namespace quorate::group
