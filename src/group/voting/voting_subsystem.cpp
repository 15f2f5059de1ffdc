#include "group/voting/voting_subsystem.h"

#include "group/log/log_subsystem.h"
#include "group/machines/machine_subsystem.h"
#include "group/voting/poll_audit_log.h"

namespace quorate::group {

VotingSubsystem::VotingSubsystem(const Services& services, io::Alarm& alarm, LogSubsystem& log,
                                 MachineSubsystem& machines)
    : Subsystem(services, {Timer::polls, Timer::actions}),
      log_(log),
      machines_(machines),
      armed_actions_(context_, action_clocks_, alarm, poll_recorder_, mailbox_.due_actions()) {}

// ---- requests ----

template <class Asked>
void VotingSubsystem::open_poll(const Asked& asked, Nanos deadline, PollId id,
                                std::optional<consensus::ActionTerms> action,
                                std::optional<consensus::ProposalTerms> proposal) {
    consensus::OpenPoll poll{.poll = id,
                             .requester = context_.self,
                             .request = asked.request,
                             .topic = asked.topic,
                             .kind = asked.kind,
                             .timeout = asked.timeout,
                             .action = action,
                             .min_yes = asked.min_yes,
                             .proposal = std::move(proposal),
                             .voters = asked.voters};
    log_.proposer().ask(asked.request, std::move(poll), deadline);
}

void VotingSubsystem::handle(const io::StartPoll& command, const Intake& intake) {
    if (command.machine.empty())
        return open_poll(command, intake.deadline, context_.random.id<PollId>());
    if (context_.options.member.role == Role::witness) {
        return context_.failed(command.request, ErrorCode::bad_argument,
                               "a witness cannot propose commands: it stores no application data");
    }
    machines_.before_command(command.request, {command.machine, command.topic});
    open_poll(command, intake.deadline, context_.random.id<PollId>(), {},
              consensus::ProposalTerms{command.machine});
}

void VotingSubsystem::handle(const io::SendVote& command, const Intake& intake) {
    if (group_.raft) return own_votes_->cast(command, intake.deadline);
    context_.failed(command.request, ErrorCode::no_quorum, not_in_the_group);
}

void VotingSubsystem::handle(const io::RequestAction& command, const Intake& intake) {
    const auto id = context_.random.id<PollId>();
    const auto terms = action_clocks_.terms_for(command);
    if (terms) return open_poll(command, intake.deadline, id, *terms);
    // The measurement that would accept this clock needs a leader, so do not blame the clock.
    const std::optional<Error> cause =
        action_clocks_.must_wait(command) ? log_.proposer().check_can_commit() : std::nullopt;
    context_.failed(command.request, cause.value_or(terms.error()));
}

void VotingSubsystem::handle(const io::CallOffAction& command, const Intake& intake) {
    log_.proposer().ask(command.request,
                        consensus::CancelAction{command.poll, context_.self, command.request, {}},
                        intake.deadline);
}

void VotingSubsystem::handle(const io::ActionWoke& command) {
    if (group_.raft && command.found == io::ActionWoke::Found::in_time)
        log_.driver().writes().note_act(command.actual, command.poll);
    armed_actions_.woke(command);
}

// ---- effects ----

void VotingSubsystem::handle(const consensus::PollOpened& effect) {
    polls_->applied_open_poll();
    if (effect.closed) {
        // The poll was decided as soon as it opened, so the component is not asked to vote.
        poll_recorder_.opened(*effect.closed);
        if (effect.closed->proposal) return;
        return log_.proposer().settled(effect.closed->requester, effect.request, effect.poll);
    }
    const consensus::Poll* poll = group_.machine->find_poll(effect.poll);
    if (poll == nullptr) return;
    if (log_.driver().is_before_start()) armed_actions_.opened_before_start(poll->id);
    if (poll->action) action_clocks_.wall().note_action(now());
    const bool is_own_entry = group_.leads() && log_.driver().applied_term() == group_.term();
    polls_->opened(*poll, !is_own_entry && log_.lag().is_lagging());
    poll_recorder_.opened(*poll);
    if (poll->proposal) {
        log_.proposer().opened(*poll);
    } else {
        log_.proposer().settled(poll->requester, effect.request, poll->id);
    }
    if (poll->electorate.contains(context_.self)) own_votes_->ask(*poll);
    own_votes_->cast_early();
}

void VotingSubsystem::handle(const consensus::PollRejected& effect) {
    polls_->applied_open_poll();
    log_.proposer().failed(effect.requester, effect.request, effect.error);
}

void VotingSubsystem::handle(const consensus::VoteCounted& effect) {
    poll_recorder_.counted(effect.poll, effect.voter);
    if (effect.ballot) {
        polls_->counted(effect.poll, *effect.ballot);
        PollAuditLog(context_).counted(effect.poll, effect.voter, *effect.ballot, *group_.machine);
    }
    if (effect.voter == context_.self) own_votes_->settled(effect.poll);
}

void VotingSubsystem::handle(const consensus::VoteRejected& effect) {
    // Stop resending this member's vote once it is rejected, for example by a closed poll.
    if (effect.voter == context_.self) own_votes_->rejected(effect.poll);
}

void VotingSubsystem::handle(const consensus::PollClosed& effect) {
    polls_->closed(effect.poll);
    poll_recorder_.closed(effect);
    own_votes_->closed(effect, log_.lag().may_miss_results());
}

void VotingSubsystem::handle(const consensus::ActionArmed& effect) {
    persist_if_missed(effect.action);
    armed_actions_.arm(effect.action);
}

void VotingSubsystem::handle(const consensus::ActionOff& effect) {
    log_.proposer().settled(effect.requester, effect.request);
    PollAuditLog(context_).cancelled_by(effect.poll, effect.requester, *group_.machine);
    armed_actions_.cancel(effect.poll);
}

void VotingSubsystem::handle(const consensus::CancelRejected& effect) {
    log_.proposer().failed(effect.requester, effect.request, effect.error);
}

void VotingSubsystem::handle(const consensus::Repeated& effect) {
    if (effect.poll) polls_->applied_open_poll();
}

/// Persists `action` as missed if it was scheduled on the monotonic clock before the host rebooted,
/// so that it does not run after a later restart either.
void VotingSubsystem::persist_if_missed(const consensus::Action& action) {
    if (armed_actions_.is_by_former_clock(action)) log_.driver().writes().note_act(action.terms.at);
}

// ---- this member's votes ----

bool VotingSubsystem::send_vote(const consensus::CastVote& vote) {
    if (!group_.leader()) return false;
    // Release 0.5.0 ignores an abstention. Query a leader whose release is unknown.
    const bool needs_level = vote.abstains && group_.machine->level() < consensus::level_of_voters;
    const std::uint16_t level =
        needs_level ? peers_.level_of(group_.leader()) : consensus::level_of_voters;
    if (level == 0) peers_.request_reply(sender_.endpoint_of(group_.leader()), now());
    if (level == 0 || level >= consensus::level_of_voters) {
        log_.proposer().propose(vote);
    } else if (may_abstain_with_yes(*group_.machine, vote.poll)) {
        log_.proposer().propose(consensus::CastVote{vote.poll, vote.voter, true});
    }
    return true;
}

void VotingSubsystem::resume_polls(const consensus::StateMachine* former) {
    poll_recorder_.restored();
    for (const auto& [id, poll] : group_.machine->open_polls()) {
        const bool was_asked = former != nullptr && former->find_poll(id) != nullptr;
        if (poll.waits_for(context_.self) && !was_asked) own_votes_->ask(poll);
    }
    own_votes_->cast_early();
}

// ---- steps ----

void VotingSubsystem::begin_recovery(io::LogStore::Stored& stored) {
    armed_actions_.begin_recovery(stored.acted, std::move(stored.settled_actions), stored.rebooted);
}

void VotingSubsystem::end_recovery() {
    armed_actions_.end_recovery();
    for (const auto& [poll, action] : group_.machine->actions()) persist_if_missed(action);
}

void VotingSubsystem::incarnation_began() {
    group_clock_.enter(group_.incarnation(), context_.time);
    own_votes_.emplace(context_, action_clocks_, *group_.machine, poll_recorder_, mailbox_,
                       std::bind_front(&VotingSubsystem::send_vote, this));
    polls_.emplace(context_, action_clocks_, *group_.machine, log_.appends());
    polls_->end_to_lead();
    armed_actions_.restored(*group_.machine, nullptr);
}

void VotingSubsystem::report_skipped(const consensus::StateMachine& restored) {
    const consensus::StateMachine& machine = *group_.machine;

    poll_recorder_.will_restore(restored);
    const std::vector<consensus::PollClosed> results = restored.results_since(machine.applied());
    // A result lacks its topic if this member has not seen the poll open, so the component cannot
    // tell which earlier result it overrules.
    raft::Index last_without_topic = 0;
    for (const auto& missed : results) {
        if (machine.find_poll(missed.poll) == nullptr) last_without_topic = missed.index;
    }
    const bool may_miss_results =
        log_.lag().may_miss_results() || restored.find_member(context_.self) == nullptr;
    for (const auto& missed : results) {
        const consensus::Poll* open = machine.find_poll(missed.poll);
        const bool may_be_overruled =
            may_miss_results || (open != nullptr && missed.index < last_without_topic);
        own_votes_->report_result(missed, may_be_overruled, restored);
        if (restored.actions().contains(missed.poll)) continue;
        armed_actions_.report_missed(missed, open != nullptr ? open->topic : Payload());
    }
    for (const auto& [id, poll] : machine.open_polls()) {
        // If the snapshot has neither the poll nor its result, the result was discarded to make
        // room for newer results. Report the poll as lost.
        if (!restored.find_poll(id) && !restored.find_result(id)) own_votes_->report_lost(poll);
    }
}

void VotingSubsystem::snapshot_installed(const consensus::StateMachine& former) {
    polls_->restored();
    armed_actions_.restored(*group_.machine, &former);
    own_votes_->restored();
}

void VotingSubsystem::cancel_actions(const char* why) {
    armed_actions_.disarm_all(why);
    conclude();
    armed_actions_.release_outcomes();
}

/// If the member leaves the group for good, reports its scheduled actions as missed. If it remains
/// a member or its disk is unusable, only suspends them, so that the next process can perform them
/// or report their outcome.
void VotingSubsystem::member_ends() {
    record_dispatches();
    if (!log_.disk().is_usable()) return armed_actions_.suspend_all();
    if (!context_.life.stays_member()) return cancel_actions("this member has left the group");
    armed_actions_.suspend_all();
    conclude();
    armed_actions_.release_outcomes();
}

void VotingSubsystem::incarnation_ends(LifeEvent ending) {
    if (ending == LifeEvent::abandon) {
        for (const auto& [id, poll] : group_.machine->open_polls()) own_votes_->report_lost(poll);
        cancel_actions("the group was reset after the action was agreed");
    }
    poll_recorder_.will_give_up();
    own_votes_.reset();
    polls_.reset();
}

void VotingSubsystem::on_heartbeat() {
    timekeeper_.on_heartbeat();
    armed_actions_.on_heartbeat();
    if (own_votes_) own_votes_->on_heartbeat();
}

void VotingSubsystem::run() {
    record_dispatches();
    if (group_.leads()) polls_->on_turn(log_.driver().applied_term() == group_.term());
}

void VotingSubsystem::conclude() {
    if (context_.store == nullptr || !group_.raft) return;
    armed_actions_.persist(*group_.machine, log_.driver().applied_index());
}

}  // namespace quorate::group
