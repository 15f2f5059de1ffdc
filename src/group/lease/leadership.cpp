#include "group/lease/leadership.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

namespace {
constexpr char program_is_inactive[] = "the program has not been activated";
}  // namespace

void Leadership::follow_program(const ProgramRules& rules) {
    program_ = rules;
    update_raft();
}

void Leadership::on_turn() {
    check_component();
    // A leader that yields does not decline, because Raft would then pick any voter as its
    // successor.
    declines_ = has_timed_out_ || data_.declines() || context_.now() < resigned_until_ ||
                context_.options.member.tie_breaker;
    report_lease();  // The lease may have expired.
    if (is_event_wanted() && data_.is_current() &&
        mailbox_.lease_signals().wants_lease_event.exchange(false))
        context_.outbox.post(reported_);
    update_raft();
}

void Leadership::check_component() {
    component_.on_turn();
    const bool has_timed_out = context_.now() >= component_.timeout_at();
    if (std::exchange(has_timed_out_, has_timed_out) != has_timed_out) {
        context_.status_changed();
        context_.log_info(has_timed_out ? "declining leadership: the component is unresponsive "
                                          "(component_timeout has expired)"
                                        : "the component is responsive again");
    }
    const bool yields = withdraw_unseen_lease();
    if (!std::exchange(yields_, yields) && yields) {
        context_.log_warning(
            std::string("transferring leadership: the component has not seen the lease, and has ") +
            (component_.is_silent() ? "not called the library" : "been behind its data") +
            " for 10 s");
    }
    is_relieved_ = component_.is_silent() && (group_.leads() ? yields_ : is_relieved_);
    // A component with a long period or long jobs causes one warning, not one per cycle.
    has_warned_ = has_warned_ && component_.has_lapsed();
    if (is_silent_holder() && !std::exchange(has_warned_, true)) {
        context_.log_warning(
            "the component holds the lease, but has not called the library for 10 s. It keeps the "
            "lease: state component_timeout to hand over after a hang, or set that to 0 if such "
            "pauses are normal");
    }
    context_.measurements.values().silent_holder = is_silent_holder();
    if (!group_.raft) return;
    group_.raft->set_attention(component_.attention(), yields_);
    group_.raft->set_silent_holder(is_silent_holder());
}

/// The offer is withdrawn before Raft may choose a successor, and stays so until the transfer ends.
/// So a component that has seen the lease never loses it here.
bool Leadership::withdraw_unseen_lease() {
    if (!data_.has_taken_over()) return false;
    io::LeaseOffer& offer = mailbox_.lease_signals().offer;
    const bool is_unused = component_.is_silent() || data_.is_overdue();
    if ((yields_ && group_.raft->handing_on()) ||
        (is_unused && group_.raft->can_yield(context_.time))) {
        return offer.withdraw(group_.term());
    }
    offer.reopen(group_.term());
    return false;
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
    const Nanos until = raft_lease_until();
    return reason_to_withhold(until) == nullptr ? until : base::long_ago;
}

bool Leadership::is_offered() const {
    const char* const reason = reason_to_withhold(raft_lease_until());
    return reason == nullptr || reason == program_is_inactive;
}

std::string Leadership::waiting_for() const {
    if (std::string data = data_.obstacle(); !data.empty()) return data;
    const char* const reason = reason_to_withhold(raft_lease_until());
    if (reason == nullptr || withheld_since_ > now() - context_.timing().election_max) return {};
    return std::string("for the lease, because ") + reason;
}

const char* Leadership::reason_to_withhold(Nanos raft_until) const {
    if (!group_.leads()) return "this member is not the leader";
    const Raft& raft = *group_.raft;
    const MemberOptions& member = context_.options.member;
    if (member.tie_breaker) return "this member is a tie-breaker";
    if (has_timed_out_) return "the component has not dispatched within component_timeout";
    if (program_ && program_->declines) return "the program is not ready, or is in maintenance";
    if (declines_) return "the component has resigned, or a replica or mirror has failed";
    if (yields_) return "the component has been silent or behind, and another one will take over";
    // A leader must see the current registry before it acts. That requires being in the roster and
    // having applied everything that earlier leaders committed.
    if (!context_.life.is_joined() || !raft.is_up_to_date())
        return "this member has yet to apply the entries of former leaders";
    if (!data_.is_current() && !(is_held() && data_.awaits_only_new_data()))
        return "the component's data is not current";
    // With keeps_lease, a leadership transfer must wait until the published lease has expired. So
    // stop renewing the lease when a transfer is pending or about to begin. With waits_for_resign,
    // a running lease is renewed, which postpones a transfer to a preferred member until resign().
    // An active program postpones that transfer too.
    const bool postpones = (member.waits_for_resign && is_kept() && reported_.held) ||
                           (program_ && program_->is_active);
    const bool lets_expire =
        member.keeps_lease && (context_.life.is_leaving() || raft.handing_on() ||
                               (!postpones && raft.preferred(context_.time)));
    if (lets_expire) return "keeps_lease lets the lease expire before a transfer of leadership";
    if (raft_until <= context_.time.elapsed)
        return "a quorum has not confirmed it, or another member's lease may still be running";
    return program_ && !program_->is_active ? program_is_inactive : nullptr;
}

MemberId Leadership::successor() const {
    if (!context_.options.member.waits_for_resign || !group_.leads() || declines()) return {};
    if (program_ && program_->is_active && !program_->names_successor) return {};
    return group_.raft->preferred(context_.time);
}

Nanos Leadership::shorten() {
    const Nanos until = lease_until();
    withheld_since_ =
        group_.leads() && until == base::long_ago ? std::min(withheld_since_, now()) : base::never;
    const FencingToken token{group_.epoch(), group_.term()};
    withdraw(std::exchange(token_, token) == token ? until : base::long_ago);
    return until;
}

void Leadership::show(Nanos until) {
    mailbox_.publish_lease(shown_until_ = until);
    if (context_.options.member.keeps_lease && until > kept_until_) {
        kept_until_ = until;
        update_raft();  // Raft must transfer no leadership before that time.
    }
    report_lease();
    arm_lease_end();
}

void Leadership::report_lease() {
    const bool held = is_held();
    if (held == reported_.held) return;
    reported_ = held ? LeaseChanged{true, group_.epoch(), group_.term()}
                     : LeaseChanged{false, reported_.epoch, reported_.term};
    context_.outbox.post(reported_);
}

void Leadership::arm_timers() const {
    TimerTable& timers = context_.timers;
    const bool is_unsettled = has_timed_out_ ||
                              (declines_ && !context_.options.member.tie_breaker) || yields_ ||
                              component_.is_silent() || (group_.leads() && !data_.is_current());
    timers.arm(Timer::component, is_unsettled ? now() : component_.next_sample_at());
    // Only a leader needs an exact deadline. A follower can wait for its next heartbeat.
    if (!has_timed_out_)
        timers.arm(group_.leads() ? Timer::lease_end : Timer::component, component_.timeout_at());
    arm_lease_end();
}

void Leadership::arm_lease_end() const {
    if (!group_.leads() || (!reported_.held && !is_kept())) return;
    const Nanos end = reported_.held ? shown_until_ : kept_until_;
    context_.arm_unslewed(Timer::lease_end, Timer::component, end - context_.time.elapsed);
}

}  // namespace quorate::group
