#include "group/membership/membership_subsystem.h"

#include "base/voters.h"
#include "group/lease/lease_subsystem.h"
#include "group/log/log_subsystem.h"
#include "group/membership/carried_state.h"
#include "group/messages/message_subsystem.h"
#include "group/status/status_subsystem.h"
#include "group/voting/voting_subsystem.h"
#include "support/reserved_properties.h"

namespace quorate::group {

MembershipSubsystem::MembershipSubsystem(const Services& services, Transitions& transitions,
                                         LogSubsystem& log, LeaseSubsystem& lease,
                                         MessageSubsystem& messages, VotingSubsystem& voting,
                                         StatusSubsystem& status)
    : Subsystem(services, {Timer::hellos, Timer::membership_watch}),
      transitions_(transitions),
      log_(log),
      lease_(lease),
      messages_(messages.direct()),
      message_subsystem_(messages),
      voting_(voting),
      status_(status),
      propose_([&log](const consensus::Command& command) { log.proposer().propose(command); }),
      watch_(services, failure_detector_, sizes_,
             std::bind_front(&StatusSubsystem::why_elected, &status)),
      founding_(services, state_fetch_, [this](auto snapshot, auto machine, Nanos withhold_until) {
          transitions_.enter(std::move(snapshot), std::move(machine), withhold_until);
          status_.diagnostics().elections().entered(now(), true);
      }) {}

void MembershipSubsystem::challenge_behind_messages(MemberId id, std::uint64_t nonce) {
    discovery_.hellos().challenge(sender_.endpoint_of(id), nonce,
                                  HelloScheduler::Order::behind_messages);
}

void MembershipSubsystem::describe(GroupStatus& status) const {
    status.other_leader = rivals_ ? std::string_view(rivals_->other_leader()) : "";
    status.silent_peer = pair_.silent_peer();
    if (context_.life.is_leaving())
        status.waiting_for = context_.life.has_stopped() ? "" : leaving_.waiting_for();
    properties_.show_uncommitted(support::fence_property, status.members);
}

/// Returns the Seniority to send to a member of the incarnation `receiver`, which may be empty.
wire::Seniority MembershipSubsystem::seniority_for(IncarnationId receiver) {
    if (!group_.raft) return {};
    wire::Seniority seniority = rivals_->seniority_for(receiver);
    seniority.adopts = receiver != group_.incarnation() && adoption_.is_open(seniority.age);
    return seniority;
}

// ---- beginnings ----

void MembershipSubsystem::prepare(const io::LogStore::Stored& stored) {
    context_.self = context_.random.id<MemberId>();
    if ((stored.base || stored.refusal || stored.remains) && stored.self)
        context_.self = stored.self;
    context_.run = stored.run;
    context_.lineage = {stored.run, stored.tokens};
    if (stored.only_joins || context_.options.member.join_only) context_.life.forbid_founding();
    GroupSpec& spec = context_.options.spec;
    context_.all_vote = spec.max_voters == GroupSpec::max_size;
    spec.max_voters = base::exchanged_max_voters(spec);
    founding_.remember_data_holders(stored.data_holders);
    timings_.started(stored.base && !stored.refusal && !stored.remains);
    for (const std::string& seed : context_.options.member.seeds)
        peers_.add_target(seed, now(), true);
}

void MembershipSubsystem::member_began() {
    access_.warn_if_token_is_weak();
    if (context_.is_leaderless()) return;
    // The properties survive a rejoin, whose options may differ.
    Property mark = consensus::tie_breaker_property();
    if (!context_.options.member.tie_breaker) mark.value.clear();
    properties_.assign(mark);
}

std::optional<ReplayedLog> MembershipSubsystem::begin_recovery(io::LogStore::Stored& stored) {
    const auto reject = [this](const std::string& why) {
        refuse(why);
        return std::nullopt;
    };
    if (stored.refusal) return reject(stored.refusal->reason);
    if (stored.remains) {
        auto_repair_.begin(std::move(*stored.remains));
        return std::nullopt;
    }
    const MemberOptions& member = context_.options.member;
    // A witness applies no application entries, so both changes of the role lose data. A former
    // witness lacks entries, and a former full member keeps a seat from which it may lead.
    if (contradicts_role(stored, member.role)) {
        return reject(
            "the role has changed to or from witness since this data directory joined the group. "
            "If this directory has never run with this role, start with its former role. "
            "Otherwise run `quorate repair` on it while the other members have a quorum, which "
            "discards its data");
    }
    // Events up to the persisted applied index are not redelivered, except as requested by
    // replay_from.
    ReplayedLog again = replay_log(stored, member.role, member.replay_from);
    if (const bool is_pair = again.machine->spec().pair; is_pair != context_.options.spec.pair) {
        return reject(std::string("the data directory belongs to a group that was founded ") +
                      (is_pair ? "with" : "without") +
                      " GroupSpec::pair, which cannot change: start with the former setting, or "
                      "found a new group in new directories and copy the data into it");
    }
    context_.log_info("recovered from the data directory: this is run " +
                      std::to_string(context_.run) + ", applied index " +
                      std::to_string(stored.applied));
    sizes_.came_back(again.machine->coming_size());
    timings_.recovered(again.machine->spec().timing);
    return again;
}

void MembershipSubsystem::end_recovery(const io::LogStore::Stored& stored) {
    watch_.recovered();
    ages_->recovered(stored.age);
    timings_.extend_startup_wait();
    // Peers may have restarted at other endpoints, so a refused connection at a stored endpoint is
    // no evidence that the peer is dead.
    peers_.forget_endpoints();
    // Do not wait for the seeds to name the peers: an old copy must be exposed before the election.
    watch_.greet_members();
    // If the other members are down, only a sole voter's former endpoint leads to its original. A
    // copy of a group of one contacts no stored address, because it may be a deployment of its own.
    const MemberRecord* own = group_.find(context_.self);
    if (own != nullptr && own->endpoint != sender_.own_endpoint() && is_sole_durable_voter() &&
        group_.machine->spec().size > 1)
        peers_.add_target(own->endpoint, now());
}

void MembershipSubsystem::incarnation_began() {
    sizes_.entered();
    timings_.follow(0);
    founding_.reset();
    state_fetch_.cancel();
    joining_.stop();
    hold_off_.forget_founding();
    hold_off_.heard_of(group_.epoch());
    watch_.entered();
    for (const MemberRecord& member : group_.roster()) meet(member);
    admission_.emplace(services(), failure_detector_, watch_, sizes_, propose_);
    ages_.emplace(services());
    rivals_.emplace(services(), watch_, *ages_, sizes_, voting_.clocks().wall());
}

void MembershipSubsystem::leader_elected(MemberId leader) {
    leadership_transfer_.follows(leader);
    // Request admission from the new leader at once, because a restarted member cannot propose the
    // component's requests until it is admitted.
    if (!context_.life.is_admitted()) context_.wake_at(now());
}

void MembershipSubsystem::stalled(Nanos late) {
    if (late < context_.timing().election_min) return;
    watch_.on_local_stall();
    founding_.abandon("this member stalled");
    founding_.restart_wait();
}

// ---- timers ----

void MembershipSubsystem::run() {
    drop_former_state();
    lone_founding_.on_turn();
    pair_.on_turn(log_.disk().is_full());
    if (admission_ && context_.seat_check_due()) admission_->on_heartbeat();
    if (!admission_) context_.clear_seat_check();
    failure_detector_.on_turn();
    if (context_.life.phase() == Phase::seeking) look_for_group();
    successors_.on_turn();
    discovery_.on_turn();
    if (context_.life.phase() != Phase::joined || guard_.has_contenders())
        context_.timers.arm(Timer::membership_watch, now());
}

void MembershipSubsystem::look_for_group() {
    if (context_.is_leaderless()) {
        leaderless_.open();
        report_joined();
        return;
    }
    if (founding_.is_under_way()) founding_.on_turn();
    const MemberId former = context_.self;
    if (!group_.raft && joining_.on_turn()) {
        founding_.restart_wait();
        context_.set_join_problem({});
    }
    // Joining may have given this member a new id. Peers then treat it as a new receiver, and start
    // the sequence numbers of their application messages at 0.
    if (context_.self != former) messages_.reset();
    if (group_.raft || joining_.is_under_way() || joining_.receives_state() ||
        joining_.awaits_adoption())
        return;
    founding_.begin_if_possible();
}

void MembershipSubsystem::on_heartbeat() {
    if (group_.raft) {
        leadership_transfer_.on_heartbeat();
        if (const auto finish = timings_.finish()) propose_(*finish);
        ages_->on_heartbeat();
        rivals_->on_heartbeat();
        if (const auto raise = rivals_->raise_epoch()) propose_(*raise);
        admission_->on_heartbeat();
        check_quorum();
    }
    if (!group_.raft) founding_.store_data_holders();
    state_fetch_.on_heartbeat();
    adoption_.on_heartbeat();
    if (is_overruled()) give_way_to(group_.leader());
    if (context_.life.has_stopped()) return;
    peers_.recount_peers();
    if (context_.is_leaderless()) leaderless_.on_heartbeat();
    if (group_.raft && group_.machine->level() > context_.options.level) {
        return refuse(
            "the group " + context_.options.group +
            " uses a newer protocol level than this member supports: upgrade this member");
    }
    if (group_.raft && !context_.life.is_leaving()) rejoin_if_needed();
    properties_.on_heartbeat();
    peers_.forget_silent(now(), context_.forgets_after(),
                         [&](MemberId id) { return group_.counts(id); });
    check_access();
    links_.on_heartbeat(status_.clients());
}

/// Requests readmission if this member was evicted, has restarted since it was admitted, or has
/// lost contact with the leader.
void MembershipSubsystem::rejoin_if_needed() {
    if (group_.has(context_.self, context_.run) && watch_.is_led()) return;
    // The snapshot may contain the admission, and the requests would slow it down on a thin link.
    if (group_.raft->receives_snapshot() && watch_.is_led() && !group_.leads()) return;
    if (group_.leads()) {
        admission_->admit_self();
    } else {
        // Send a Hello first. It carries the random tokens of this data directory's starts, from
        // which the leader can tell whether the directory is a copy. The leader needs them before
        // it handles a restarted member's JoinRequest.
        if (context_.run > 0 && !context_.life.is_admitted() && group_.leader())
            verify(group_.leader());
        joining_.ask_again();
        if (context_.run == 0 || context_.life.is_admitted() || watch_.is_led()) return;
        // This restarted member hears no leader. Peers may be dropping its frames because they
        // consider its data directory a copy. To find out, send a Hello to every roster member: a
        // HelloReply carries any such objection.
        //
        // Contacting only the seeds is not enough. The only seed may be the process on the original
        // directory, which has this member's id. This member ignores replies with its own id,
        // unless it is the sole voter (take_frame_with_own_id()).
        watch_.greet_members();
    }
}

void MembershipSubsystem::check_quorum() {
    // Without a quorum, probe the disconnected voters: if they have crashed, the group may have
    // to be reset. Skip this in a durable group, which waits for them to restart. Skip it in a
    // large group too: most of its members are not connected to each other, so their probes
    // would flood the network.
    if (!watch_.has_quorum() && !context_.options.spec.durable &&
        group_.roster().size() <= context_.options.crowd)
        failure_detector_.suspect_disconnected_voters();
    if (const auto why = watch_.check_quorum()) {
        give_up(*why, nullptr, /*may_inherit=*/true);
    } else if (!watch_.has_quorum() && !context_.options.spec.durable &&
               !context_.options.spec.pair && watch_.why_overdue() &&
               majority_has_crashed(group_, peers_)) {
        // A majority has crashed, so this incarnation is lost. But the group can be reset only
        // once enough members have restarted. Cancel the scheduled timed actions now, so that
        // this member does not perform them alone in the meantime. The survivor of a pair
        // keeps them, because it may continue alone.
        voting_.cancel_actions("a majority of the voters crashed after the action was agreed");
    }
    if (watch_.is_led() && group_.leader()) failure_detector_.reconsider();
    if (group_.raft && watch_.check_stuck()) transport_.report_no_progress();
}

void MembershipSubsystem::check_access() {
    // Stop this member if all peers have been rejecting its key or token. If this member has
    // already joined, its key may simply not have reached all peers yet. Therefore:
    // - A joined member of a durable group never stops for this reason.
    // - A joined member of a volatile group stops only once it has no quorum and its wait for a
    //   leader has timed out.
    const bool is_alone =
        group_.raft ? !context_.options.spec.durable && !watch_.has_quorum() && watch_.why_overdue()
                    : group_.members_met.size() <= 1;
    if (is_alone && !context_.life.is_leaving()) {
        if (const auto why = access_.refused_by_all()) refuse(*why);
    }
}

}  // namespace quorate::group
