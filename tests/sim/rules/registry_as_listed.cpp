#include "tests/sim/rules/registry_as_listed.h"

#include "consensus/commands.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

using registry::Lifetime;

namespace {

constexpr const char* rule = "a registry is what a list would be";

}  // namespace

void RegistryAsListed::applies(const std::string& label, const consensus::StateMachine& machine,
                               const raft::Entry& entry) {
    Group& group = groups_[machine.founding().incarnation];
    if (entry.index < group.next) return;  // the model has already applied this entry
    if (entry.index != group.next) {
        // This member received the skipped entries as a snapshot, so restart the model from its
        // state. same_commands.h compares that state with the other members'.
        group.list = PlainRegistry(machine.registry().tree());
        group.sessions = machine.sessions();
    }
    group.next = entry.index + 1;
    end_sessions(group, machine);
    if (entry.kind != raft::EntryKind::command && entry.kind != raft::EntryKind::application)
        return;
    const auto command = consensus::decode(entry.data);
    if (!command) return;
    const std::uint64_t number = machine.change_number(entry.index);
    if (const auto* changes = std::get_if<consensus::ChangeRegistry>(&*command)) {
        if (PlainRegistry::written_down(machine.registry().tree()) != group.list.nodes()) {
            broken(rule, label + " has another one before index " + std::to_string(entry.index));
        }
        if (changes->client && consensus::find_refusal_of(*changes)) {
            broken("the log has nothing that a member cannot read",
                   label + " finds such a change at index " + std::to_string(entry.index));
        }
        change(group, machine, entry.index, *changes);
    } else if (const auto* locks = std::get_if<consensus::EndLocks>(&*command)) {
        if (!machine.orphaned_locks().contains(locks->session)) return;
        group.list.end(locks->session, Lifetime::lock, number);
    } else if (const auto* close = std::get_if<consensus::CloseClient>(&*command)) {
        consensus::Clients clients = machine.clients();
        const consensus::Client* client = clients.find(close->turn.session);
        if (client == nullptr || client->link != close->turn.link) return;
        if (close->turn.number != 0 && !clients.take_turn(close->turn)) return;
        group.list.end(close->turn.session, Lifetime::ephemeral, number);
    } else if (const auto* old = std::get_if<consensus::Expire>(&*command)) {
        group.list.expire(old->path, old->changed_at, old->children_at, number);
    }
}

/// Removes from the model the ephemeral nodes and locks of the sessions that the previous log entry
/// ended. The locks of an evicted member remain.
void RegistryAsListed::end_sessions(Group& group, const consensus::StateMachine& machine) {
    const std::uint64_t number = machine.change_number(group.next - 2);
    for (const auto& [member, session] : group.sessions) {
        const auto now = machine.sessions().find(member);
        if (now != machine.sessions().end() && now->second == session) continue;
        group.list.end(session, Lifetime::ephemeral, number);
        const bool may_be_held = machine.orphaned_locks().contains(session);
        if (!may_be_held) group.list.end(session, Lifetime::lock, number);
    }
    group.sessions = machine.sessions();
}

void RegistryAsListed::change(Group& group, const consensus::StateMachine& machine,
                              std::uint64_t index, const consensus::ChangeRegistry& command) {
    if (command.client) {
        consensus::Clients clients = machine.clients();
        if (!clients.take_turn(*command.client)) return;
        group.list.apply(command.parts, {.at = machine.change_number(index),
                                         .session = command.client->session,
                                         .identities = command.identities});
        return;
    }
    const auto session = machine.sessions().find(command.from);
    if (session == machine.sessions().end()) return;
    // A change forwarded for a non-member has neither a session nor a request number.
    if (command.visit != 0) {
        group.list.apply(
            command.parts,
            {.at = machine.change_number(index), .session = 0, .identities = command.identities});
        return;
    }
    consensus::SeenRequests seen = machine.seen_requests();
    const bool repeated =
        seen.apply(command.from, {command.request, command.settled_below, command.again}, index)
            .has_value();
    if (repeated) return;
    group.outcomes[index] = group.list.apply(command.parts, {.at = machine.change_number(index),
                                                             .session = session->second,
                                                             .identities = command.identities});
}

void RegistryAsListed::answered(Life life, const RequestDone& done) {
    const auto asked = open_[life].extract(done.request);
    if (asked.empty() || done.index == 0) return;
    const IncarnationId incarnation = asked.mapped();
    if (!incarnation) return;  // the request was made before the member joined
    const Group& group = groups_[incarnation];
    const auto found = group.outcomes.find(done.index);
    if (found == group.outcomes.end()) return;  // the model skipped this entry
    const PlainRegistry::Outcome& expected = found->second;
    bool same = done.error.has_value() == expected.failed.has_value();
    if (same && done.error && !done.parts.empty()) {
        same = *expected.failed < done.parts.size() &&
               done.parts[*expected.failed].error->code == done.error->code;
    }
    // A deduplicated request has no per-operation results to compare.
    if (same && !done.error && !done.parts.empty()) {
        same = done.parts.size() == expected.parts.size();
        for (std::size_t i = 0; same && i < done.parts.size(); ++i) {
            same = done.parts[i].path == expected.parts[i].path &&
                   done.parts[i].version == expected.parts[i].version;
        }
    }
    if (same) return;
    broken(rule, "life " + std::to_string(life) + " is told otherwise of its change at index " +
                     std::to_string(done.index) + " of " + brief(incarnation) +
                     (done.error ? ": " + done.error->message : ""));
}

void RegistryAsListed::died(Life life) {
    open_.erase(life);
}

}  // namespace quorate::sim
