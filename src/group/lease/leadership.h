// Decides whether the component may act as the leader. The component is given Raft's leader lease
// only while it meets a stated timeout and its data is up to date (docs/internals/leases.md, The
// component's lease).
//
//   leadership.on_turn();                      // before Raft runs: may decline leadership
//   const Nanos until = leadership.shorten();  // before publishing the status
//   leadership.extend(until);                  // after it
#pragma once

#include "group/core/services.h"
#include "group/lease/component_data.h"
#include "group/lease/component_watch.h"

namespace quorate::group {

class Leadership : Services {
public:
    explicit Leadership(const Services& services) : Services(services) {}

    ComponentData& data() { return data_; }
    /// The conditions that apply once the component has called Group::set_ready()
    /// (lease/program.h).
    struct ProgramRules {
        bool declines = false;
        /// While false, the component gets no lease. While true, Raft does not transfer leadership.
        bool is_active = false;
        bool names_successor = false;  ///< True if the active component is asked to resign.
        std::uint8_t priority = 0;     ///< Replaces MemberOptions::priority.
    };
    void follow_program(const ProgramRules& rules);
    void on_turn();
    void arm_timers() const;
    /// Returns whether the component waits for a repetition of LeaseChanged.
    bool is_event_wanted() const {
        return reported_.held && mailbox_.lease_signals().wants_lease_event;
    }
    /// Returns whether the component counts as hung, as of on_turn(): it has exceeded a stated
    /// component_timeout, or it has been silent since its unseen lease moved to another member.
    bool is_hung() const { return has_timed_out_ || is_relieved_; }
    bool is_component_silent() const { return has_timed_out_ || component_.is_silent(); }
    /// Returns whether the component must give up its locks, which takes a stated timeout.
    bool revokes_locks() const { return has_timed_out_; }
    /// Returns whether the component is silent, and no other one can get the lease. That includes a
    /// lease that waits for this component's next dispatch.
    bool is_silent_holder() const {
        return component_.is_silent() && data_.has_taken_over() && !declines() && !yields_;
    }
    /// Returns whether this member declines leadership.
    bool declines() const { return declines_ || (program_ && program_->declines); }

    /// Records that the component no longer relies on the lease that was published to it.
    void release();
    /// Releases the lease and declines leadership for `pause`.
    void resign(Nanos pause);

    /// Returns when the component's lease ends (Moment::elapsed), or long_ago if there is no lease.
    /// Invariant: the result is never later than Raft::lease_until().
    Nanos lease_until() const;
    /// Returns whether the component has the lease, or lacks only its program's activation for
    /// that.
    bool is_offered() const;
    /// Returns why a leader has been without the lease for election_max, or why the component's
    /// data has failed (GroupStatus::waiting_for). Returns an empty string otherwise.
    std::string waiting_for() const;
    /// Shortens the published lease so that it ends no later than `until`. Call it before sending
    /// anything that lets another member lead.
    void withdraw(Nanos until = base::long_ago) {
        if (until < shown_until_) show(until);
    }
    /// Withdraws a published lease that exceeds lease_until() or has another fencing token. Returns
    /// the argument for extend().
    Nanos shorten();
    void extend(Nanos until) {
        if (until != shown_until_) show(until);
    }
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
    /// Returns the first condition of the lease that fails, as a clause, or null if all hold.
    /// `raft_until` is raft_lease_until(), which sorts the voters' grants and so is computed once.
    const char* reason_to_withhold(Nanos raft_until) const;
    Nanos raft_lease_until() const {
        return group_.leads() ? group_.raft->lease_until() : base::long_ago;
    }
    void check_component();
    /// Returns whether this leader yields: it waits for its component, which has not seen the
    /// lease, while another member's component is running.
    bool withdraw_unseen_lease();
    void show(Nanos until);
    void arm_lease_end() const;
    void report_lease();
    void update_raft() const;

    ComponentData data_{*this};
    ComponentWatch component_{*this, data_};
    bool has_timed_out_ = false;
    bool yields_ = false;       ///< The last result of withdraw_unseen_lease().
    bool is_relieved_ = false;  ///< True from yielding in silence until a call or a new leadership.
    bool has_warned_ = false;   ///< True once the component's present lapse has been logged.
    /// True on a tie-breaker, if the component has timed out or resigned, or if its data is unfit.
    bool declines_ = false;
    /// When the pause that was passed to resign() ends (CLOCK_MONOTONIC).
    Nanos resigned_until_ = base::long_ago;
    Nanos shown_until_ = base::long_ago;  ///< The end of the published lease (Moment::elapsed).
    /// The latest end of any lease published to the component (Moment::elapsed). It is long_ago
    /// after release(), and always without keeps_lease.
    Nanos kept_until_ = base::long_ago;
    Nanos withheld_since_ = base::never;  ///< Since when this leader has had no lease.
    FencingToken token_;                  ///< The token at the last shorten().
    LeaseChanged reported_;
    std::optional<ProgramRules> program_;  ///< Empty until the component reports its readiness.
};

}  // namespace quorate::group
