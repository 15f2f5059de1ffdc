// The part of LogSubsystem that proposes the component's requests, and handles their effects.
#include "group/log/log_subsystem.h"

#include "group/core/message_age.h"
#include "group/machines/machine_subsystem.h"

namespace quorate::group {

// ---- requests ----

void LogSubsystem::handle(io::SendOrdered& command, const Intake& intake) {
    if (context_.options.member.role == Role::witness) {
        context_.failed(
            command.request, command.end(),
            {ErrorCode::bad_argument,
             command.for_machine
                 ? "a witness cannot submit commands: it stores no application data"
                 : "a witness cannot send ordered messages: it stores no application data"});
        return;
    }
    if (command.for_machine) {
        const auto addressed = consensus::AddressedCommand::read(
            intake.staged != nullptr ? intake.staged->data().view() : command.data.view());
        if (addressed) machines_.before_command(command.request, *addressed);
    }
    proposer_.send_ordered(command, intake.deadline, intake.staged);
}

void LogSubsystem::handle(io::SendTransaction& command, const Intake& intake) {
    if (context_.options.member.role == Role::witness) {
        context_.failed(
            command.request, command.end(),
            {ErrorCode::bad_argument,
             "a witness cannot change the registry: it stores no copy of the registry"});
        return;
    }
    proposer_.change_registry(command, intake.deadline);
}

void LogSubsystem::handle(const io::Sync& command, const Intake& intake) {
    if (const auto error = proposer_.check_can_commit()) {
        return context_.failed(command.request, *error);
    }
    syncs_->ask(command.request, intake.deadline);
}

bool LogSubsystem::submit_for_client(std::uint64_t request, consensus::Command& command) {
    Payload bytes;
    if (group_.leads()) return !appender_->take(command, bytes);
    forwarder_->add(request, context_.copy_budget.charged(consensus::encode(command)));
    return forwarder_->send_if_long();
}

// ---- their effects ----

void LogSubsystem::handle(consensus::Ordered& effect) {
    const RequestId own = effect.message.from == context_.self ? effect.message.request : 0;
    // The run ends with the last applied entry, so applied_term() is its term.
    io::MessageRun run(message_of(std::move(effect.message), effect.index, driver_->applied_term()),
                       effect.tail, own);
    const std::size_t outcomes = run.outcomes();
    const bool delivers = delivers_messages();
    if (delivers && proposer_.awaits_first_attempts(own, outcomes) && context_.outbox.post_run(run))
        return proposer_.forget_completed(own, outcomes);
    for (; run.events() > 0; run.pop_front()) {
        if (run.starts_with_outcome()) {
            proposer_.applied(run.outcome());
        } else if (delivers) {
            context_.outbox.post(run.message());
        }
    }
}

void LogSubsystem::handle(const consensus::Repeated& effect) {
    if (effect.from != context_.self) return;
    if (effect.poll && !effect.refused) {
        // If the poll's result is still known, a CommandStored effect has ended the request.
        const consensus::Poll* poll = group_.machine->find_poll(effect.poll);
        if (poll != nullptr && poll->proposal) return proposer_.opened(*poll);
        proposer_.too_old(effect.request, effect.is_retry);
    } else if (effect.refused) {
        proposer_.applied(RequestDone{effect.request, original_was_rejected(), effect.index, {}});
    } else if (effect.index != 0) {
        proposer_.applied(
            effect.machine.size() > 0
                ? io::tagged_outcome(effect.request, effect.index, effect.machine, context_.self)
                : RequestDone{effect.request, {}, effect.index, {}},
            true);
    } else {
        proposer_.too_old(effect.request, effect.is_retry);
    }
}

void LogSubsystem::handle(consensus::CommandStored& effect) {
    if (effect.from != context_.self) return;
    if (effect.error)
        return proposer_.applied({effect.request, std::move(effect.error), 0, effect.poll});
    // An observer's command may be provisional, and then has no outcome yet.
    const bool are_final = context_.options.member.role != Role::observer &&
                           proposer_.awaits_first_attempts(effect.request, effect.count);
    for (std::size_t i = 0; i < effect.count; ++i) {
        RequestDone done = io::tagged_outcome(effect.request + i, effect.index + i, effect.machine,
                                              context_.self, effect.poll);
        are_final ? context_.outbox.post(std::move(done)) : proposer_.applied(std::move(done));
    }
    if (are_final) proposer_.forget_completed(effect.request, effect.count);
}

void LogSubsystem::handle(const consensus::RegistryChanged& effect) {
    if (effect.from == context_.self && effect.visit == 0) proposer_.applied(outcome_of(effect));
}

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

/// Returns whether to deliver ordered messages to the component at this point of the log. A member
/// normally delivers them only while it is in the roster, but MemberOptions::replay_from lifts that
/// restriction. A witness never delivers them.
bool LogSubsystem::delivers_messages() const {
    const MemberOptions& member = context_.options.member;
    return (context_.life.is_joined() || member.replay_from) && member.role != Role::witness;
}

/// Returns the Message event for an ordered message. `term` is the term of its log entry.
Message LogSubsystem::message_of(consensus::OrderedMessage&& message, raft::Index index,
                                 raft::Term term) {
    Duration age = age_to_post(context_, message.sent_ns, message.stamp);
    // The group clock may have restarted since an old entry's stamp, so err towards the older age.
    if (lag_->is_lagging()) age = std::max(age, age_to_post(context_, message.sent_ns, 0));
    return {message.from,
            std::move(message.data),
            true,
            index,
            message.sent_ns,
            context_.message_time(),
            message.as_leader,
            message.as_leader ? group_.epoch() : 0,
            message.as_leader ? term : 0,
            age};
}

}  // namespace quorate::group
