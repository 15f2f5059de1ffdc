#include "group/sessions/member_sessions.h"

#include <algorithm>

#include "base/drift.h"

namespace quorate::group {

void SessionLease::on_turn() {
    // After a restart, the recorded session belongs to the previous process until the group has
    // applied this member's new Join.
    const bool own = !context_.life.is_leaving() && group_.has(context_.self, context_.run);
    const std::uint64_t session = own ? group_.session_of(context_.self) : 0;
    if (session != session_) {
        withdraw();
        session_ = session;
    }
    if (until_ != base::long_ago && until_ <= context_.time.elapsed) confirm(base::long_ago);
    if (session == 0 || !group_.machine->registry().locks().contains(session)) {
        ask_at_ = base::never;
    } else if (ask_at_ == base::never || now() >= ask_at_) {
        renew();
    }
    context_.timers.arm(Timer::session_lease, ask_at_);
    // Wake at the expiry too, to notify the component promptly.
    if (until_ != base::long_ago)
        context_.arm_unslewed(Timer::session_lease, Timer::session_watch,
                              until_ - context_.time.elapsed);
}

void SessionLease::renew() {
    // A session lease ends with the leader's lease, which has only election_min minus one heartbeat
    // left just before a heartbeat. Renew three times within that span, so that the session lease
    // survives a lost request or response.
    const Timing& timing = context_.timing();
    const Nanos least =
        std::max<Nanos>(timing.election_min - timing.heartbeat, timing.heartbeat / 4);
    Nanos pause = std::min<Nanos>(timing.heartbeat, least / 3);
    // Just after a change to a slower timing, the leader still grants the short leases of the old
    // timing, so renew sooner.
    if (until_ != base::long_ago && context_.now() < context_.retimed.at + timing.election_min) {
        const Nanos left = until_ - context_.time.elapsed;
        pause = std::min(pause, std::max<Nanos>(left / 3, std::chrono::milliseconds(1)));
    }
    ask_at_ = context_.now() + pause;
    ask_leader_({context_.time.elapsed});
}

void SessionLease::publish() {
    published_change_ = group_.machine->registry_changed_at();
    const bool is_due = deferred_ && deferred_->lock_removed_at <= published_change_;
    if (is_due) {
        last_until_ = std::max(last_until_, deferred_->until);
        deferred_.reset();
    }
    if (is_due || shown_ != session_) show(session_, until_);
}

void SessionLease::answered(const wire::SessionKept& kept) {
    const Nanos longest = context_.longest_lease();
    if (kept.session != session_ || session_ == 0) return;
    // Ignore a request time in the future or an overlong lease. A correct leader sends neither.
    if (kept.asked > context_.time.elapsed || kept.left > longest) return;
    const Nanos until =
        kept.asked + base::shorter_than(kept.left, context_.options.member.clock_drift);
    if (until <= until_ || until <= context_.time.elapsed) return;
    if (kept.lock_removed_at <= published_change_) {
        last_until_ = until;
    } else if (!deferred_) {
        deferred_ = {until, kept.lock_removed_at};
    }
    confirm(until);
}

void SessionLease::withdraw() {
    session_ = 0;
    until_ = last_until_ = base::long_ago;
    deferred_.reset();
    if (shown_ != 0) show(0, base::long_ago);
}

void SessionLease::confirm(Nanos until) {
    until_ = until;
    if (shown_ == session_) show(session_, until);
}

void SessionLease::show(std::uint64_t session, Nanos until) {
    shown_ = session;
    mailbox_.publish_session(session, until, last_until_);
}

// ---- the leader's side ----

Nanos MemberSessionManager::max_lease_duration(Nanos at_least) const {
    return base::longer_than(std::max(context_.longest_lease(), at_least),
                             context_.options.member.clock_drift);
}

void MemberSessionManager::asked(MemberId member, const wire::KeepSession& ask,
                                 raft::Term applied) {
    // Wait until all entries of earlier terms are applied, because such an entry may end a session
    // that still looks open here.
    if (!group_.leads() || applied != group_.raft->term()) return;
    if (context_.time.elapsed < former_end_) return;
    const std::uint64_t session = group_.session_of(member);
    const Nanos until = group_.raft->lease_until();
    const Nanos left = until - context_.time.elapsed;
    if (session == 0 || left <= Nanos{0}) return;
    Nanos& known = confirmed_[session];
    known = std::max(known, until);
    const wire::SessionKept kept{ask.asked, session, left,
                                 group_.machine->registry().lock_removed_at(session)};
    if (member == context_.self) {
        own_.answered(kept);
    } else {
        sender_.send_to(member, kept);
    }
}

void MemberSessionManager::on_turn() {
    if (!group_.leads()) {
        confirmed_.clear();
        ending_.clear();
        return;
    }
    const Nanos now = context_.time.elapsed;
    if (group_.raft->term() != term_) {
        term_ = group_.raft->term();
        leads_since_ = now;
        ending_.clear();
    }
    const std::set<std::uint64_t>& orphaned = group_.machine->orphaned_locks();
    std::erase_if(ending_, [&](const auto& each) { return !orphaned.contains(each.first); });
    if (orphaned.empty()) return;
    if (!holds_raft_lease()) return context_.timers.arm(Timer::session_watch, context_.now());
    const Nanos former_end = leads_since_ + max_lease_duration();
    for (const std::uint64_t session : orphaned) {
        const auto confirmed = confirmed_.find(session);
        const Nanos end =
            confirmed == confirmed_.end() ? former_end : std::max(former_end, confirmed->second);
        if (now >= end) {
            // If the EndLocks entry has not been applied within a heartbeat, assume that it was
            // lost and propose it again.
            Nanos& again_at = ending_[session];
            if (context_.may_repeat(again_at, context_.timing().heartbeat))
                propose_(consensus::EndLocks{session});
            context_.timers.arm(Timer::orphaned_locks, again_at);
        } else {
            context_.arm_unslewed(Timer::orphaned_locks, Timer::session_watch, end - now);
        }
    }
}

}  // namespace quorate::group
