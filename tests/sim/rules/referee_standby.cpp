// Feeds the checkers for pairs, tie-breakers, readiness and the commands of leaders.
#include <algorithm>

#include "tests/sim/rules/referee.h"

namespace quorate::sim {

void Referee::note_standby_request(const Process& process, const io::Command& command) {
    Watch& seen = watch(process);
    if (const auto* readiness = std::get_if<io::SetReady>(&command)) {
        seen.roles.requested(readiness->request, readiness->ready);
    } else if (const auto* alone = std::get_if<io::ContinueAlone>(&command)) {
        seen.continuations.requested(alone->request);
    } else if (const auto* ordered = std::get_if<io::SendOrdered>(&command)) {
        if (ordered->as_leader)
            leader_requests_.requested(process.life, ordered->request, ordered->data.str());
    } else if (const auto* again = std::get_if<io::RetryOrdered>(&command)) {
        pair_writes_.retried(process.life, again->request, again->of);
        leader_requests_.retried(process.life, again->request, again->of);
    } else if (const auto* change = std::get_if<io::SendTransaction>(&command)) {
        if (const auto* create = std::get_if<registry::Create>(&change->parts.front()))
            pair_writes_.requested(process.life, change->request, create->path);
    }
}

void Referee::note_standby_outcome(const Process& process, const RequestDone& done) {
    Watch& seen = watch(process);
    seen.roles.answered(done);
    leader_requests_.answered(process.life, done);
    if (seen.continuations.answered(process.label(), done, process.leads()))
        ++counters_.continuations;
    const raft::Raft* raft = process.loop->raft();
    pair_writes_.answered(process.life, done,
                          {seen.incarnation, process.applied(), raft ? raft->term() : 0});
}

/// Checks an entry that no log has held before.
void Referee::check_leader_command(const Process& process, const raft::Entry& entry) {
    if (leader_requests_.empty() || entry.kind != raft::EntryKind::application) return;
    const auto command = consensus::decode(entry.data);
    const auto* message = command ? std::get_if<consensus::OrderedMessage>(&*command) : nullptr;
    if (message == nullptr || !leader_requests_.contains(message->data.view())) return;
    const IncarnationId incarnation = watch(process).incarnation;
    // look_at_role() has not yet seen an election of this iteration.
    if (process.leads())
        one_leader_.leads(incarnation, process.loop->raft()->term(), process.life,
                          process.loop->id());
    one_leader_.sent_as_leader(incarnation, entry.term, message->from);
    leader_requests_.appended(message->data.view(), entry.term);
    if (message->for_machine) ++counters_.leader_commands;
}

void Referee::note_applied_command(const Process& process, const raft::Entry& entry) {
    if (leader_requests_.empty() || entry.kind != raft::EntryKind::application) return;
    const auto command = consensus::decode(entry.data);
    const auto* message = command ? std::get_if<consensus::OrderedMessage>(&*command) : nullptr;
    // The entry of a sender that an earlier entry has evicted has no effect on any member.
    if (message != nullptr && message->as_leader &&
        process.loop->machine()->find_member(message->from) != nullptr)
        leader_requests_.applied(message->data.view());
}

void Referee::check_standby(const Process& process) {
    Watch& seen = watch(process);
    const raft::Raft* raft = process.loop->raft();
    if (!process.loop->has_backlog()) {
        const bool votes = raft != nullptr && base::is_among(seen.id, raft->configuration().voters);
        seen.continuations.check_accepted(
            process.label(),
            profile_.spec.pair && votes && (seen.has_joined || process.is_sole_voter()));
    }
    if (!process.holds_lease()) return;
    seen.roles.check_lease();
    const GroupStatus& status = process.mailbox.status();
    const FencingToken token{status.epoch, status.term};
    if (std::exchange(seen.token, token) == token) return;
    seen.highest_epoch = std::max(seen.highest_epoch, token.epoch);
    tokens_.leased(process.label(), seen.incarnation, token);
    pair_writes_.check(process.label(), process.mailbox.registry(), seen.incarnation, token.term);
}

/// Call it after a process has ended. In a volatile pair, the remaining member holds a write if
/// that is in its registry, or in its log.
void Referee::forget_lost_writes() {
    if (!profile_.spec.pair || profile_.spec.durable) return;
    const auto holds = [this](const Process& member, const PairWrites::Write& write) {
        if (member.mailbox.registry().find(write.path) != nullptr) return true;
        const auto& [incarnation, applied, term] = write.position;
        const CommittedEntries::Record* entry = committed_.find(incarnation, applied);
        if (entry == nullptr || member.incarnation() != incarnation) return false;
        const raft::Log& log = member.loop->raft()->log();
        return applied < log.first_index() || log.term_at(applied) == entry->term;
    };
    pair_writes_.forget_unless([&](const PairWrites::Write& write) {
        return std::ranges::any_of(watches_, [&](const std::unique_ptr<Watch>& seen) {
            return seen && seen->process != nullptr &&
                   profile_.role_of(seen->process->node) == Role::member &&
                   holds(*seen->process, write);
        });
    });
}

}  // namespace quorate::sim
