// Whether the component may act alone: Raft's lease, as far as the component is fit for it
// (docs/internals/protocol.md, The component's lease).
//
//   leadership.on_turn();                          // before Raft acts: does this member decline?
//   const Nanos until = leadership.lease_until();  // what the component may be shown
//   leadership.shown(until);                       // it was: LeaseChanged tells of it
//
// One loop owns it.
#pragma once

#include "group/core/context.h"
#include "group/core/group_state.h"

namespace quorate::group {

class Leadership {
public:
    Leadership(Context& context, const GroupState& group, const io::Mailbox& mailbox)
        : context_(context), group_(group), mailbox_(mailbox) {}

    void on_turn();
    Nanos next_deadline() const;

    /// The component acts no more by the lease that it was shown.
    void release();
    /// … and wants none for `pause`.
    void resign(Nanos pause);

    /// Moment::elapsed; long_ago: none. Invariant: never later than Raft::lease_until().
    Nanos lease_until() const;
    void shown(Nanos until);
    /// The component may still act by a lease that it was shown (MemberOptions::keeps_lease). No
    /// word may leave that ends a lease early: neither TimeoutNow nor Farewell.
    bool is_kept() const { return context_.time.elapsed < kept_until_; }

private:
    /// When the component counts as hung, unless it shows life before.
    Nanos hung_at() const;
    void tell();
    void tell_raft() const;

    Context& context_;
    const GroupState& group_;
    const io::Mailbox& mailbox_;
    bool hung_ = false;
    bool declines_ = false;                  ///< it is hung, or has resigned
    Nanos resigned_until_ = base::long_ago;  ///< CLOCK_MONOTONIC
    Nanos shown_until_ = base::long_ago;     ///< Moment::elapsed
    Nanos kept_until_ = base::long_ago;      ///< Moment::elapsed
    LeaseChanged told_;
};

}  // namespace quorate::group
