// The part of MembershipSubsystem that abandons an incarnation, or stops the member.
#include "group/membership/membership_subsystem.h"

#include "group/lease/lease_subsystem.h"
#include "group/log/log_subsystem.h"
#include "group/membership/carried_state.h"

namespace quorate::group {

/// Abandons the incarnation. This member takes a new id, but stays bound by the leases that it has
/// granted: it supports no leader of another incarnation until they have expired. `successor`
/// describes the incarnation that it is about to join, if any. With `may_inherit`, it keeps its
/// state for a new founding.
void MembershipSubsystem::give_up(const std::string& why, const wire::Standing* successor,
                                  bool may_inherit) {
    // The first commit may have come since the last run(). The former state must not then be
    // carried over in place of the newer one.
    drop_former_state();
    if (may_inherit) group_.inheritance = inherit(context_, group_, peers_, watch_);
    if (context_.options.probe.gives_up) context_.options.probe.gives_up();
    const bool carries_state = group_.inheritance.has_value();
    const bool survives = carries_state || (!context_.options.spec.durable &&
                                            state_survives(context_, group_, peers_, watch_));
    const bool discards_state = !survives && holds_state(group_);
    const std::string line =
        "resetting the group (abandoning its incarnation): " + why +
        (carries_state    ? "; the state is carried over, but recent writes may be missing"
         : discards_state ? "; this member discards its state"
                          : "");
    const bool may_lose_writes =
        discards_state || (carries_state && !other_voters_left_cleanly(context_, group_, peers_));
    may_lose_writes ? context_.log_warning(line) : context_.log_info(line);
    bool was_carried_over = false;
    if (successor != nullptr && survives && !carries_state &&
        context_.options.member.role != Role::witness && holds_state(group_)) {
        was_carried_over = !report_if_lost(context_, group_,
                                           successor->seniority.value_or(wire::Seniority{}).origin);
        const auto as_of = carry_over_claim(context_, group_, peers_, watch_);
        if (was_carried_over && as_of)
            superseded_ = {carried_part_of(*group_.machine, *as_of), successor->incarnation};
    }
    if (watch_.has_had_founders_for(context_.timing().election_max)) founding_.skip_wait();
    const IncarnationId previous = group_.incarnation();
    hold_off_.back(previous, promised_until());
    // Before peers abandon this incarnation too, they need to know whether it may have committed
    // data (may_have_committed_data()). A member that has acknowledged no write signals this by
    // keeping the last 32 bits of its id (derive_id()).
    //
    // Having no application data proves that no write was acknowledged, except on:
    // - a witness, which acknowledges writes without storing their data;
    // - a clone, whose original may have acknowledged writes under the same id.
    const bool had_no_data = watch_.is_empty() && !context_.life.is_copy() &&
                             context_.options.member.role == Role::member;
    const MemberId former = context_.self;
    // An unapplied RaiseEpoch may be committed, and inherit() applies it. If the next
    // incarnation had the same epoch, its change numbers could be below the inherited ones.
    hold_off_.heard_of(group_.latest_epoch());
    state_survives_ = survives;
    transitions_.abandon();
    group_.shows_last_registry = survives;
    // No peer knows the new id, so the state that is kept about each peer starts again.
    context_.take_another_id();
    links_.reset();
    messages_.reset();
    failure_detector_.forget_all();
    // A member without a data directory also forgets its peers' run numbers. The peers may have
    // been restored from backups, and would then be ignored because their run numbers are lower.
    if (context_.run == 0) peers_.forget_runs();
    if (had_no_data) context_.self = derive_id(context_.self, former);
    joining_.stop();
    founding_.restart_wait();
    // In a volatile group, wait half a heartbeat before proposing to found the group again. The
    // peers are already known, but they reject the proposal until a Hello has announced this
    // member's new id.
    founding_.may_try_after(context_.options.spec.durable ? Nanos{}
                                                          : context_.timing().heartbeat / 2);
    // Peers may also have taken new ids, so send a Hello to every endpoint.
    peers_.rediscover(now());
    context_.status_changed();
    context_.outbox.post(GroupReset{previous, context_.self, carries_state || was_carried_over});
}

/// Abandons an empty incarnation to adopt a survivor's state (adoption.h).
void MembershipSubsystem::dissolve(const std::string& why) {
    transitions_.withdraw_leases();
    if (group_.leads()) discovery_.announce_dissolution();
    adoption_.on_dissolution();
    give_up(why);
}

/// Drops the state of the former incarnation once the present one has committed an entry, and logs
/// an error if that loses writes.
void MembershipSubsystem::drop_former_state() {
    if (!group_.inheritance && !superseded_) return;
    if (!group_.raft || group_.raft->commit_index() <= CarriedState::index) return;
    if (group_.inheritance) report_if_lost(context_, *group_.inheritance, ages_->origin());
    if (superseded_ && superseded_->into != group_.incarnation())
        report_if_lost(context_, superseded_->state, ages_->origin());
    group_.inheritance.reset();
    superseded_.reset();
}

/// Reports that the group has permanently refused this member, and stops the member.
void MembershipSubsystem::refuse(const std::string& why, MemberId by) {
    const std::string by_member = by ? " by member " + by.hex().substr(0, 8) : "";
    context_.log_warning("refused" + by_member + ": " + why);
    context_.outbox.post(Refused{why});
    transitions_.stop();
}

void MembershipSubsystem::store_refusal(io::Refusal refusal) {
    if (context_.store == nullptr) return;
    context_.store->write(++context_.last_write,
                          {.refusal = std::make_shared<io::Refusal>(std::move(refusal))});
}

void MembershipSubsystem::incarnation_ends(LifeEvent ending) {
    if (ending == LifeEvent::abandon) {
        sizes_.keep_largest_size();
        // Send Farewell, so that peers need not wait for the old id to time out. Send none while
        // the component may still rely on its lease, because a Farewell ends the lease early.
        const bool is_silent = lease_.leadership().is_kept() || context_.life.is_copy();
        for (const MemberId& id : group_.raft->configuration().everyone()) {
            if (is_silent || id == context_.self || peers_.is_dead(id)) continue;
            sender_.send_to(id, farewell_to(id, state_survives_));
        }
        watch_.report_leader_lost();
    } else if (log_.disk().is_usable()) {
        ages_->store_age();
    }
    // The next epoch may be greater by only 1, so allow for the change numbers of a long log.
    hold_off_.heard_of(
        consensus::epoch_covering_log(group_.epoch(), group_.raft->log().last_index()));
    context_.set_join_problem({});
    pair_.left();
    watch_.left();
    rivals_.reset();
    ages_.reset();
    admission_.reset();
}

// ---- rivals ----

/// Ends this member's side of a pair in which both members have continued alone.
void MembershipSubsystem::yield_to_other_continuation(const wire::Header& from, const Peer& peer) {
    const std::string why = "both members of the pair have run alone, and " + peer.intro.name +
                            " at " + peer.address.endpoint + " prevails";
    if (context_.store == nullptr) {
        const wire::Standing other_history;  // It shares this incarnation's origin, but no more.
        return give_up(why, &other_history);
    }
    const std::string reason =
        why +
        ". This member's data is intact, and may include writes that the other member lacks. To "
        "discard this data and rejoin, run `quorate repair` on this data directory. To keep it and "
        "discard the other member's writes, stop that member, run `quorate recover` on this "
        "directory and `quorate repair` on the other";
    store_refusal({reason});
    refuse(reason, from.sender);
}

/// Handles the reply of a member of another incarnation. If this member's incarnation loses, the
/// member stops if it has stored data, and otherwise joins the other incarnation.
void MembershipSubsystem::meet_rival(const wire::Header& from, const wire::HelloReply& reply,
                                     const Peer& peer) {
    const auto defeat = rivals_->meet(from, peer, discovery_.asked_at(reply), reply.spec.timing);
    if (!defeat) return;
    if (rivals_->has_stored_data(peer)) {
        // A repair could discard the only working history, so do not advise one yet.
        if (!defeat->is_final && !reply.standing.quorum) {
            return refuse(
                defeat->why +
                    ". That incarnation has no quorum, and this member's data is intact: start "
                    "that incarnation's other members, and then this one. If they are lost or "
                    "refused, stop its remaining members and run `quorate repair` on them, which "
                    "discards its writes, and restart this member",
                from.sender);
        }
        std::string reason =
            defeat->why +
            ". This member's data is intact, and may include writes that the other incarnation "
            "lacks. To discard this data and join that incarnation, run `quorate repair` on this "
            "data directory";
        // Members of another size could not join a recovery of this data, so do not advise one.
        reason +=
            peer.same_spec
                ? ". To keep it and discard that incarnation's writes, stop all members of both, "
                  "run `quorate recover` on the most complete directory of this one, and `quorate "
                  "repair` on all others"
                : ", and start with that incarnation's size. To keep it, disconnect this machine "
                  "and run `quorate recover` on it, which leaves the other incarnation untouched";
        // The losing incarnation must end. Exiting is not enough: a supervisor could restart its
        // members so quickly that it never loses its quorum. So mark the data directory as
        // unusable.
        if (defeat->is_final) store_refusal({reason});
        return refuse(reason, from.sender);
    }
    give_up(defeat->why, &reply.standing);
    // If the other incarnation has this member's former or configured group size, revert to it
    // first, because the leader refuses a JoinRequest with a different size.
    sizes_.consider_former(from.sender, reply);
    joining_.ask(reply.standing.incarnation, reply.standing.leader_endpoint);
}

// ---- the stop ----

void MembershipSubsystem::handle(const io::LeaveGroup& command) {
    if (context_.life.is_leaving()) return context_.done(command.request);
    lease_.on_planned_stop("the component was stopped");
    leaving_.begin(command.request, command.stays_member && context_.store != nullptr);
    founding_.abandon("this member is leaving the group");
    joining_.stop();
    transitions_.begin_to_leave();
}

void MembershipSubsystem::continue_leaving(bool has_requests) {
    if (has_requests && leaving_.may_postpone())
        return context_.timers.arm(Timer::leave, leaving_.deadline());
    const Leaving::Step step = leaving_.advance();
    // Steps that need no quorum outlast the deadline, and an expired timer would make them spin.
    const Nanos deadline = leaving_.deadline();
    context_.timers.set(Timer::leave, deadline > now() ? deadline : base::never);
    if (step == Leaving::Step::done) return transitions_.stop();
    if (!leaving_.is_slow(step)) return;
    // Release any leader lease now, so that a slow receiver or successor does not delay the next
    // leader.
    lease_.leadership().withdraw();
    lease_.leadership().resign(leaving_.deadline() - now());
}

void MembershipSubsystem::member_ends() {
    send_farewell();
    watch_.report_leader_lost();
    context_.set_join_problem({});
}

wire::Farewell MembershipSubsystem::farewell_to(MemberId id, bool clean) const {
    return {group_.term(), clean, messages_.sent_to(id).count};
}

void MembershipSubsystem::send_farewell() {
    if (context_.is_leaderless()) {
        return leaderless_.send_farewell([this](MemberId id) { return farewell_to(id, false); });
    }
    if (lease_.leadership().is_kept() || context_.life.is_copy()) return;
    if (!group_.raft) {
        // A stopping voter may be waiting for this learner, and would take its exit for a failure.
        if (!context_.life.is_leaving() || !joining_.has_asked()) return;
        for (const auto& [id, peer] : peers_.all()) {
            if (peer.standing.incarnation && !peer.is_dead())
                sender_.send_to(id, farewell_to(id, true));
        }
        return;
    }
    const raft::Configuration& configuration = group_.raft->configuration();
    // If this member's Leave is committed, all members learn of it from the log. Then only the
    // voters need a Farewell, which lets them hold the next election without delay. After a sole
    // voter, there is no election, and the learners must not wait for one.
    const bool only_voters = !group_.has(context_.self) && configuration.voters.size() > 1;
    for (const MemberRecord& member : group_.roster()) {
        if (member.id == context_.self) continue;
        if (only_voters && (!configuration.is_voter(member.id) ||
                            (configuration.is_large() && !links_.monitors(member.id))))
            continue;
        sender_.send_to(member.id, farewell_to(member.id, context_.life.is_leaving()));
    }
    // An evicted voter still votes, and a member that is leaving may not have learned that its
    // Leave is committed. Skip those that are silent: flushing their links would only delay the
    // shutdown.
    for (const auto& [id, peer] : peers_.all()) {
        const bool heard = peer.raft_heard_at + context_.timing().peer_timeout > now();
        if (id != context_.self && !group_.has(id) && !peer.is_dead() && heard)
            sender_.send_to(id, farewell_to(id, context_.life.is_leaving()));
    }
}

}  // namespace quorate::group
