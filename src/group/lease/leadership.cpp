#include "group/lease/leadership.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

void Leadership::follow_program(const ProgramRules& rules) {
    program_ = rules;
    update_raft();
}

void Leadership::on_turn() {
    check_component();
    // A silent leader does not decline, because Raft would then pick any voter as its successor.
    declines_ = revokes_locks() || (hung_ && !group_.leads()) || data_.declines() ||
                context_.now() < resigned_until_ || context_.options.member.tie_breaker;
    report_lease();  // The lease may have expired.
    std::atomic<bool>& wants_event = mailbox_.lease_signals().wants_lease_event;
    if (reported_.held && data_.is_current() && wants_event && wants_event.exchange(false))
        context_.outbox.post(reported_);
    update_raft();
}

void Leadership::check_component() {
    component_.on_turn();
    if (group_.raft) group_.raft->set_attention(component_.attention(), component_.is_silent());
    const bool has_timed_out = context_.now() >= component_.timeout_at();
    const bool is_relieved = component_.is_silent() &&
                             (group_.leads() ? group_.raft->is_relieved(context_.time) : hung_);
    const bool was_hung = std::exchange(hung_, has_timed_out || is_relieved);
    if (hung_ == was_hung) return;
    if (is_relieved) {
        context_.log_warning(
            "transferring leadership: the component has not called the library for 10 s");
    } else if (has_timed_out) {
        context_.log_info(
            "declining leadership: the component is unresponsive (component_timeout has expired)");
    } else if (!component_.is_silent()) {
        context_.log_info("the component is responsive again");
    }
}

void Leadership::release() {
    kept_until_ = base::long_ago;
    update_raft();
}

void Leadership::resign(Nanos pause) {
    resigned_until_ = context_.now() + pause;
    declines_ = true;  // Decline for this loop iteration even if `pause` is zero.
    release();
}

void Leadership::update_raft() const {
    if (!group_.raft) return;
    // A leaving member reports priority 0, so that its successor does not transfer leadership back.
    // A leaving leader keeps its priority until the transfer has begun.
    const bool goes = context_.life.is_leaving() && (!group_.leads() || group_.raft->handing_on());
    const std::uint8_t priority = program_ ? program_->priority : context_.options.member.priority;
    group_.raft->set_wish(goes ? 0 : priority, declines());
    group_.raft->set_stopping(context_.life.is_leaving());
    group_.raft->keep_lease_until(program_ && program_->is_active ? base::never : kept_until_);
}

Nanos Leadership::lease_until() const {
    return program_ && !program_->is_active ? base::long_ago : offered_until();
}

Nanos Leadership::offered_until() const {
    if (!group_.leads() || declines() || hung_ || !data_.is_current()) return base::long_ago;
    const Raft& raft = *group_.raft;
    // A leader must see the current registry before it acts. That requires being in the roster and
    // having applied everything that earlier leaders committed.
    if (!context_.life.is_joined() || !raft.is_up_to_date()) return base::long_ago;
    // With keeps_lease, a leadership transfer must wait until the published lease has expired. So
    // stop renewing the lease when a transfer is pending or about to begin. With waits_for_resign,
    // a running lease is renewed, which postpones a transfer to a preferred member until resign().
    // An active program postpones that transfer too.
    const MemberOptions& member = context_.options.member;
    const bool postpones = (member.waits_for_resign && is_kept() && reported_.held) ||
                           (program_ && program_->is_active);
    const bool yields = member.keeps_lease && (context_.life.is_leaving() || raft.handing_on() ||
                                               (!postpones && raft.preferred(context_.time)));
    return yields ? base::long_ago : raft.lease_until();
}

MemberId Leadership::successor() const {
    if (!context_.options.member.waits_for_resign || !group_.leads() || declines()) return {};
    if (program_ && program_->is_active && !program_->names_successor) return {};
    return group_.raft->preferred(context_.time);
}

void Leadership::shown(Nanos until) {
    shown_until_ = until;
    if (context_.options.member.keeps_lease) kept_until_ = std::max(kept_until_, until);
    report_lease();
}

void Leadership::report_lease() {
    const bool held = is_held();
    if (held == reported_.held) return;
    reported_ = held ? LeaseChanged{true, group_.epoch(), group_.term()}
                     : LeaseChanged{false, reported_.epoch, reported_.term};
    context_.outbox.post(reported_);
}

/// Only a leader needs an exact deadline. A follower can wait for its next heartbeat.
Nanos Leadership::next_deadline() const {
    if (!group_.leads()) return base::never;
    Nanos next = hung_ ? base::never : component_.timeout_at();
    if (reported_.held || is_kept()) {
        const Nanos end = reported_.held ? shown_until_ : kept_until_;
        next = std::min(next, context_.now() + (end - context_.time.elapsed));
    }
    return next;
}

}  // namespace quorate::group
