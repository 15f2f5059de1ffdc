// The part of MembershipSubsystem that changes and follows the roster, the size and the timing.
#include "group/membership/membership_subsystem.h"

#include "group/log/log_subsystem.h"
#include "support/reserved_properties.h"

namespace quorate::group {

// ---- requests ----

void MembershipSubsystem::handle(const io::TransferLeadership& command, const Intake& intake) {
    if (!group_.leads()) {
        return context_.failed(
            command.request, ErrorCode::not_leader,
            "only the leader can transfer leadership: make the request on the leader");
    }
    if (command.to == context_.self) return context_.done(command.request);
    Raft& raft = *group_.raft;
    if (!group_.has(command.to) || !raft.configuration().is_voter(command.to)) {
        return context_.failed(command.request, ErrorCode::unknown_member,
                               "cannot transfer leadership to " + command.to.hex() +
                                   ": not a voting member of the group");
    }
    const auto started = raft.transfer_leadership(context_.time, command.to);
    if (!started) return context_.failed(command.request, started.error());
    leadership_transfer_.begin(command.request, command.to, intake.deadline);
}

void MembershipSubsystem::handle(const io::AskForSize& command, const Intake& intake) {
    const std::size_t peers = context_.options.member.peers;
    if (peers < 2 * std::size_t{command.size}) {
        context_.failed(command.request, ErrorCode::bad_argument,
                        "MemberOptions::peers (" + std::to_string(peers) +
                            ") must be at least twice the requested size (" +
                            std::to_string(command.size) +
                            "): rejoin with a larger value of peers first");
        return;
    }
    log_.proposer().ask(command.request,
                        consensus::Resize{context_.self, command.request, command.size},
                        intake.deadline);
}

void MembershipSubsystem::handle(const io::AskForTiming& command, const Intake& intake) {
    log_.proposer().ask(command.request,
                        consensus::Retime{context_.self, command.request, command.timing},
                        intake.deadline);
}

void MembershipSubsystem::handle(const io::ContinueAlone& command) {
    pair_.continue_alone([this, request = command.request](std::optional<Error> error) {
        error ? context_.failed(request, std::move(*error)) : context_.done(request);
    });
}

// ---- effects ----

void MembershipSubsystem::handle(const consensus::RosterJoined& effect) {
    const MemberRecord& member = effect.member;
    context_.membership_changed();
    admission_->entered(member.id);
    meet(member);
    if (member.id == context_.self) return report_joined();
    if (context_.life.is_joined()) {
        context_.outbox.post(MemberJoined{member.id, member.name, member.role});
    }
}

void MembershipSubsystem::handle(const consensus::RosterLeft& effect) {
    const MemberRecord& member = effect.member;
    context_.membership_changed();
    admission_->left(member.id);
    notice_start(member.id, {effect.run});
    failure_detector_.forget(member.id);
    // A lagging member may apply the Leave after it has heard the peer's next run.
    if (effect.reason == Departure::left && effect.run >= peers_.run_of(member.id))
        peers_.mark_left(member.id);
    if (member.id == context_.self) {
        context_.life.apply(LifeEvent::exit_roster);
        if (context_.life.is_leaving()) return;
        context_.log_info("evicted from the group");
        context_.outbox.post(Evicted{group_.incarnation()});
        return;
    }
    messages_.on_member_left(effect);
    if (context_.life.is_joined()) {
        context_.outbox.post(MemberLeft{member.id, member.name, effect.reason});
    }
    // Close the link to the departed member. The transport still sends the frames that are
    // queued on the link, so the member can learn that its Leave has committed. If both are
    // leaving, this member may stop before it has sent that commit, and its Farewell needs the
    // link.
    if (!context_.life.is_leaving() || effect.reason != Departure::left)
        sender_.close_unless_reused(member.endpoint);
}

void MembershipSubsystem::handle(const consensus::RosterMoved& effect) {
    context_.status_changed();
    meet(effect.member);
}

void MembershipSubsystem::handle(const consensus::RosterChanged& effect) {
    context_.status_changed();
    const MemberRecord& member = effect.member;
    if (context_.life.is_joined()) {
        context_.outbox.post(MemberChanged{member.id, member.name, member.properties});
    }
}

void MembershipSubsystem::handle(const consensus::Resized& effect) {
    sizes_.agreed(effect.size);
    log_.proposer().settled(effect.requester, effect.request);
}

void MembershipSubsystem::handle(const consensus::ResizeRejected& effect) {
    log_.proposer().failed(effect.requester, effect.request, effect.error);
}

void MembershipSubsystem::handle(const consensus::Retimed& effect) {
    if (effect.error)
        return log_.proposer().failed(effect.requester, effect.request, *effect.error);
    log_.proposer().settled(effect.requester, effect.request);
}

void MembershipSubsystem::snapshot_installed(const consensus::StateMachine&) {
    sizes_.restored();
    timings_.follow(log_.driver().applied_index());
    admission_->restored();
}

void MembershipSubsystem::report_snapshot(raft::Index index,
                                          const consensus::StateMachine& former) {
    // A record without a new Join is no new evidence, and must not replace an address verified
    // since.
    for (const MemberRecord& member : group_.roster()) {
        const MemberRecord* known = former.find_member(member.id);
        if (known == nullptr || known->endpoint != member.endpoint ||
            known->start() != member.start())
            meet(member);
    }

    context_.membership_changed();
    context_.log_info("installed a snapshot at index " + std::to_string(index));
    if (!context_.life.is_joined()) {
        if (group_.has(context_.self)) report_joined();
    } else if (group_.has(context_.self)) {
        context_.outbox.post(StateRestored{index, members()});
    } else {
        context_.life.apply(LifeEvent::exit_roster);
        context_.outbox.post(Evicted{group_.incarnation()});
    }
}

void MembershipSubsystem::report_joined() {
    context_.life.apply(LifeEvent::join);
    context_.set_join_problem({});
    sizes_.joined();
    if (group_.raft) timings_.extend_startup_wait();
    joining_.stop();
    context_.log_info("joined the group, which has " + std::to_string(group_.roster().size()) +
                      " members");
    context_.outbox.post(Joined{group_.incarnation(), members()});
    if (!context_.is_leaderless()) watch_.report_quorum();
    messages_.admit_waiting();
}

std::vector<MemberInfo> MembershipSubsystem::members() const {
    std::vector<MemberInfo> members;
    watch_.list_members(members);
    properties_.show_uncommitted(support::fence_property, members);
    return members;
}

/// Records the endpoint and run that the roster lists for `member`.
void MembershipSubsystem::meet(const MemberRecord& member) {
    // Skip an outdated record: the member has restarted since, and has announced its current
    // endpoint itself.
    if (sender_.has_started_since(member)) return;
    if (member.id == context_.self && context_.run > 0 &&
        context_.lineage.excludes(member.start())) {
        context_.life.mark_as_copy();
    } else if (member.id == context_.self && member.run >= context_.run) {
        context_.life.admit();
        context_.set_join_problem({});
    }
    notice_start(member.id, member.start());
    if (member.id != context_.self) discovery_.meet(member);
}

/// Calls accept_start(), unless this member already knows a later run of member `id`.
void MembershipSubsystem::notice_start(MemberId id, base::Start start) {
    if (id == context_.self || start.run == 0) return;
    const base::Start known = peers_.start_of(id);
    // The same run number with a different token means that two processes are using copies of one
    // data directory. A durable member (`run > 0`) switches to `start`, and relies on RestartGuard
    // to reject the wrong process. A volatile member has no such check and would switch back and
    // forth, so it keeps `known`.
    const bool has_other_token = start.run == known.run && start.token != 0 && context_.run > 0;
    if (start.run > known.run || has_other_token) accept_start(id, start);
}

/// Makes `start` the one process of member `id` whose frames are handled (restart_guard.h). If it
/// replaces another start, resets the state that is kept about the member.
void MembershipSubsystem::accept_start(MemberId id, base::Start start) {
    const base::Start known = peers_.start_of(id);
    if (start == known) return;
    if (start.run == known.run && known.token == 0) return peers_.set_start(id, start);
    failure_detector_.starts_again(id, start);
    // After a switch back from a clone, the roster has the endpoint.
    const MemberRecord* member = group_.find(id);
    if (member != nullptr && member->start() == start) discovery_.meet(*member);
    messages_.starts_again(id);
    joining_.on_restart_of(id);
    if (group_.raft) group_.raft->on_restart_of(id);
}

}  // namespace quorate::group
