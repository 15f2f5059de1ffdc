// Handles the effects of applied entries and installed snapshots: updates the parts of the loop and
// posts events to the component.

#include <algorithm>
#include <set>

#include "codec/snapshot_image.h"
#include "consensus/state_machine.h"
#include "group/loop/loop_impl.h"
#include "group/voting/poll_audit_log.h"

namespace quorate::group {

namespace {

/// Returns the RequestDone event for a registry transaction.
RequestDone outcome_of(const consensus::RegistryChanged& effect) {
    const registry::Outcome& outcome = effect.outcome;
    RequestDone done{effect.request, outcome.error, effect.index, {}};
    done.parts.reserve(outcome.parts.size());
    for (const registry::PartDone& part : outcome.parts) {
        done.parts.push_back({{}, std::string(part.path), part.version, part.created_at});
    }
    if (!outcome.error) return done;
    done.parts.assign(outcome.count,
                      {Error{ErrorCode::rolled_back,
                             "rolled back because another operation in the transaction failed"}});
    done.parts[outcome.failed].error = outcome.error;
    return done;
}

}  // namespace

struct GroupLoop::Impl::Effects {
    Impl& loop;
    Context& context = loop.context_;

    void operator()(const consensus::RosterJoined& effect) const {
        const MemberRecord& member = effect.member;
        context.membership_changed();
        loop.inside_->admission.entered(member.id);
        loop.meet(member);
        loop.messages_.on_member_joined(member.id);
        if (member.id == context.self) {
            loop.report_joined();
            return;
        }
        if (context.life.is_joined()) {
            context.outbox.post(MemberJoined{member.id, member.name, member.role});
        }
        loop.messages_.admit_waiting();
    }

    void operator()(const consensus::RosterMoved& effect) const {
        context.status_changed();
        loop.meet(effect.member);
    }

    void operator()(const consensus::RosterLeft& effect) const {
        const MemberRecord& member = effect.member;
        context.membership_changed();
        loop.inside_->admission.left(member.id);
        loop.poll_recorder_.left_roster(member);
        loop.notice_start(member.id, {effect.run});
        loop.failure_detector_.forget(member.id);
        if (effect.reason == Departure::left) loop.peers_.mark_left(member.id);
        if (member.id == context.self) {
            context.life.apply(LifeEvent::exit_roster);
            if (context.life.is_leaving()) return;
            context.log_info("evicted from the group");
            context.outbox.post(Evicted{loop.group_.incarnation()});
            return;
        }
        loop.messages_.on_member_left(effect);
        if (context.life.is_joined()) {
            context.outbox.post(MemberLeft{member.id, member.name, effect.reason});
        }
        // Close the link to the departed member. The transport still sends the frames that are
        // queued on the link, so the member can learn that its Leave has committed.
        loop.sender_.close_unless_reused(member.endpoint);
    }

    void operator()(consensus::Ordered& effect) const {
        const consensus::OrderedMessage& message = effect.message;
        if (message.from == context.self) {
            loop.proposer_.applied(RequestDone{message.request, {}, effect.index, {}});
        }
        if (!loop.delivers_messages()) return;
        // This entry is the last applied entry, so applied_term() is its term.
        context.outbox.post(loop.message_of(std::move(effect.message), effect.index,
                                            loop.inside_->driver.applied_term()));
    }

    void operator()(const consensus::Repeated& effect) const {
        if (effect.from != context.self) return;
        if (effect.refused) {
            loop.proposer_.applied(
                RequestDone{effect.request, original_was_rejected(), effect.index, {}});
        } else if (effect.index != 0) {
            loop.proposer_.applied(
                effect.machine.size() > 0
                    ? io::tagged_outcome(effect.request, effect.index, effect.machine, context.self)
                    : RequestDone{effect.request, {}, effect.index, {}},
                true);
        } else {
            loop.proposer_.too_old(effect.request, effect.is_retry);
        }
    }

    void operator()(consensus::CommandStored& effect) const {
        if (effect.from != context.self) return;
        loop.machine_publisher_.on_own_command(effect.request, effect.index);
        if (effect.machine.size() == 0 && !effect.error && loop.inside_) {
            loop.inside_->checkpoints.on_removal(effect.request);
        }
        loop.proposer_.applied(effect.error
                                   ? RequestDone{effect.request, std::move(effect.error), 0, {}}
                                   : io::tagged_outcome(effect.request, effect.index,
                                                        std::move(effect.machine), context.self));
    }

    void operator()(const consensus::PollOpened& effect) const {
        loop.inside_->polls.applied_open_poll();
        if (effect.closed) {
            // The poll was decided as soon as it opened, so the component is not asked to vote.
            loop.poll_recorder_.opened(*effect.closed);
            return loop.proposer_.settled(effect.closed->requester, effect.request, effect.poll);
        }
        const consensus::Poll* poll = loop.group_.machine->find_poll(effect.poll);
        if (poll == nullptr) return;
        if (loop.inside_->driver.is_before_start()) {
            loop.armed_actions_.opened_before_start(poll->id);
        }
        loop.armed_actions_.opened(*poll, *loop.group_.machine);
        loop.inside_->polls.opened(*poll);
        loop.poll_recorder_.opened(*poll);
        loop.proposer_.settled(poll->requester, effect.request, poll->id);
        if (poll->electorate.contains(context.self)) loop.inside_->own_votes.ask(*poll);
        loop.inside_->own_votes.cast_early();
    }

    void operator()(const consensus::PollRejected& effect) const {
        loop.inside_->polls.applied_open_poll();
        loop.proposer_.failed(effect.requester, effect.request, effect.error);
    }

    void operator()(const consensus::VoteCounted& effect) const {
        loop.poll_recorder_.counted(effect.poll, effect.voter);
        if (effect.ballot) {
            PollAuditLog(context).counted(effect.poll, effect.voter, *effect.ballot,
                                          *loop.group_.machine);
        }
        if (effect.voter == context.self) loop.inside_->own_votes.settled(effect.poll);
    }

    void operator()(const consensus::VoteRejected& effect) const {
        // Stop resending this member's vote once it is rejected, for example by a closed poll.
        if (effect.voter == context.self) loop.inside_->own_votes.rejected(effect.poll);
    }

    void operator()(const consensus::PollClosed& effect) const {
        loop.inside_->polls.closed(effect.poll);
        loop.poll_recorder_.closed(effect);
        loop.inside_->own_votes.closed(effect);
    }

    void operator()(const consensus::ActionAgreed& effect) const {
        loop.inside_->polls.agreed(effect.poll);
    }

    void operator()(const consensus::ActionArmed& effect) const {
        loop.persist_if_missed(effect.action);
        loop.armed_actions_.agreed(effect.action, *loop.group_.machine);
    }

    void operator()(const consensus::ActionOff& effect) const {
        loop.proposer_.settled(effect.requester, effect.request);
        PollAuditLog(context).cancelled_by(effect.poll, effect.requester, *loop.group_.machine);
        loop.armed_actions_.cancel(effect.poll);
    }

    void operator()(const consensus::CancelRejected& effect) const {
        loop.proposer_.failed(effect.requester, effect.request, effect.error);
    }

    void operator()(const consensus::Resized& effect) const {
        loop.sizes_.agreed(effect.size);
        loop.proposer_.settled(effect.requester, effect.request);
    }

    void operator()(const consensus::ResizeRejected& effect) const {
        loop.proposer_.failed(effect.requester, effect.request, effect.error);
    }

    void operator()(const consensus::TimingChanged&) const {
        loop.timings_.follow(loop.group_.machine->applied());
    }

    void operator()(const consensus::Retimed& effect) const {
        if (effect.error)
            return loop.proposer_.failed(effect.requester, effect.request, *effect.error);
        loop.proposer_.settled(effect.requester, effect.request);
    }

    void operator()(const consensus::RegistryChanged& effect) const {
        if (effect.from != context.self) return;
        if (effect.visit == 0) {
            loop.proposer_.applied(outcome_of(effect));
        } else {
            loop.inspections_.changed(effect.visit, outcome_of(effect));
        }
    }

    void operator()(const consensus::RosterChanged& effect) const {
        context.status_changed();
        const MemberRecord& member = effect.member;
        if (context.life.is_joined()) {
            context.outbox.post(MemberChanged{member.id, member.name, member.properties});
        }
    }

    void operator()(const consensus::ClientOpened& effect) const {
        loop.inside_->client_sessions.opened(effect.session);
        loop.client_proxy_.take(effect);
    }

    void operator()(const consensus::Malformed&) const { ++context.drops.garbage; }

    void operator()(const consensus::ClientChanged& effect) const {
        loop.client_proxy_.take(effect);
    }
    void operator()(const consensus::ClientEnded& effect) const { loop.client_proxy_.take(effect); }
};

void GroupLoop::Impl::take_effect(consensus::Effect& effect) {
    std::visit(Effects{*this}, effect);
}

/// Returns whether to deliver ordered messages to the component at this point of the log. A member
/// normally delivers them only while it is in the roster, but MemberOptions::replay_from lifts that
/// restriction. A witness never delivers them.
bool GroupLoop::Impl::delivers_messages() const {
    const MemberOptions& member = context_.options.member;
    return (context_.life.is_joined() || member.replay_from) && member.role != Role::witness;
}

void GroupLoop::Impl::take_run(consensus::OrderedRun& run) {
    const bool is_own = run.messages.front().from == context_.self;
    const bool delivers = delivers_messages();
    io::EventList* const reserved =
        delivers ? context_.outbox.reserve_ordered(run.messages.size(), run.data_bytes) : nullptr;
    const raft::Term term = inside_->driver.applied_term();
    raft::Index index = run.first_index;
    for (consensus::OrderedMessage& message : run.messages) {
        if (is_own) proposer_.applied(RequestDone{message.request, {}, index, {}});
        if (reserved != nullptr) {
            reserved->emplace_back(message_of(std::move(message), index, term));
        } else if (delivers) {
            context_.outbox.post(message_of(std::move(message), index, term));
        }
        ++index;
    }
}

Message GroupLoop::Impl::message_of(consensus::OrderedMessage&& message, raft::Index index,
                                    raft::Term term) const {
    return {message.from,
            std::move(message.data),
            true,
            index,
            message.sent_ns,
            context_.message_time(),
            message.as_leader,
            message.as_leader ? group_.epoch() : 0,
            message.as_leader ? term : 0};
}

/// Replaces the state machine with the leader's snapshot, which a member receives when it is too
/// far behind. Notifies the component of the outcomes that it missed.
void GroupLoop::Impl::take_state(const raft::Snapshot& snapshot) {
    const consensus::StateMachine& restored = codec::LoadedImage::in(snapshot).machine();
    consensus::StateMachine& machine = *group_.machine;
    OwnVotes& own_votes = inside_->own_votes;
    // There is nothing to install if this member has just entered the incarnation with this
    // snapshot.
    if (restored.applied() == machine.applied()) return;
    poll_recorder_.will_restore(restored);
    // Report the poll results and missed actions that the skipped entries would have produced.
    for (const auto& missed : restored.results_since(machine.applied())) {
        own_votes.report_result(missed);
        if (restored.actions().contains(missed.poll)) continue;
        const consensus::Poll* open = machine.find_poll(missed.poll);
        armed_actions_.report_missed(missed, open != nullptr ? open->topic : Payload());
    }
    std::set<PollId> already_asked;
    for (const auto& [id, poll] : machine.open_polls()) {
        already_asked.insert(id);
        // If the snapshot has neither the poll nor its result, the result was discarded to make
        // room for newer results. Report the poll as lost.
        if (!restored.find_poll(id) && !restored.find_result(id)) own_votes.report_lost(poll);
    }
    std::set<PollId> known_actions;
    for (const auto& [id, action] : machine.actions()) known_actions.insert(id);
    const std::vector<MemberRecord> known_members = machine.roster();
    machine = restored;
    inside_->syncs.invalidate();
    client_proxy_.reset();
    sizes_.restored();
    timings_.follow(snapshot.index);
    inside_->polls.restored();
    armed_actions_.restored(machine, known_actions);
    own_votes.restored();
    inside_->admission.restored();
    // A record without a new Join is no new evidence, and must not replace an address verified
    // since.
    for (const MemberRecord& member : machine.roster()) {
        const auto known = std::ranges::find(known_members, member.id, &MemberRecord::id);
        if (known == known_members.end() || known->endpoint != member.endpoint ||
            known->start() != member.start())
            meet(member);
    }
    proposer_.fail_all(
        "the request's outcome is unknown: this member fell behind and caught up from a snapshot");
    context_.membership_changed();
    context_.log_info("installed a snapshot at index " + std::to_string(snapshot.index));
    if (!context_.life.is_joined()) {
        if (group_.has(context_.self)) report_joined();
    } else if (group_.has(context_.self)) {
        context_.outbox.post(StateRestored{snapshot.index, publisher_.status().members});
    } else {
        context_.life.apply(LifeEvent::exit_roster);
        context_.outbox.post(Evicted{group_.incarnation()});
    }
    poll_recorder_.restored();
    own_votes.ask_for_missed(already_asked);
    own_votes.cast_early();
}

}  // namespace quorate::group
