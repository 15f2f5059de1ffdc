// Applies the log commands that change the registry, and removes a member's ephemeral and lock
// nodes when its session ends.
#include <algorithm>

#include "consensus/epochs.h"
#include "consensus/state_machine.h"

namespace quorate::consensus {

namespace {

/// The size limit of a transaction, which equals the size limit of a message. An encoded
/// transaction of this size still fits into a replication frame.
constexpr std::size_t max_change_bytes = std::size_t{32} << 20;

}  // namespace

std::optional<registry::Outcome> find_refusal_of(const ChangeRegistry& change) {
    const std::span parts(change.parts);
    const auto refusal = [&](std::size_t failed, Error error) {
        return registry::Outcome{std::move(error), failed, parts.size(), {}};
    };
    const bool are_short = std::ranges::all_of(change.identities, [](const std::string& each) {
        return each.size() <= registry::max_identity_bytes;
    });
    if (!are_short || change.identities.size() > max_identities) {
        return refusal(0, {ErrorCode::bad_argument,
                           "invalid identities: expected at most 16, of at most 1024 bytes each"});
    }
    if (parts.empty() || parts.size() > registry::max_parts)
        return refusal(0, *registry::find_problem_in(parts));
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < parts.size(); ++i) {
        if (auto wrong = registry::find_problem_in(parts.subspan(i, 1))) {
            return refusal(i, std::move(*wrong));
        }
        bytes += registry::bytes_of(parts[i]);
        if (bytes > max_change_bytes) {
            return refusal(i, {ErrorCode::too_large, "transaction too large: the limit is 32 MiB"});
        }
    }
    return std::nullopt;
}

void StateMachine::take(std::uint64_t index, const ChangeRegistry& command, Effects& effects) {
    const auto sets_stat = [](const registry::Part& part) {
        return std::holds_alternative<registry::SetStat>(part);
    };
    if (level_ < level_of_large_nodes && std::ranges::any_of(command.parts, sets_stat)) {
        effects.push_back(Malformed{above_level("SetStat")});
        return;
    }
    if (command.client) return change_for_client(index, command, effects);
    const auto session = sessions_.find(command.from);
    // The sender has no session because it left or was evicted before this entry. Ignore its
    // command, as is done for ordered messages.
    if (session == sessions_.end()) return;
    const bool visits = command.visit != 0;
    const SeenRequests::Request request{command.request, command.settled_below, command.again};
    if (!visits && !seen_requests_.apply_range(command.from, {request.serial, index},
                                               std::min(request.settled_below, request.serial))) {
        if (auto repeated = record_request(index, command.from, request))
            return effects.push_back(std::move(*repeated));
    }
    registry::Outcome outcome = change_registry(index, command, visits ? 0 : session->second);
    if (outcome.error && !visits) seen_requests_.was_refused(command.from, command.request);
    effects.reserve(1);
    effects.emplace_back(
        RegistryChanged{command.from, command.request, index, std::move(outcome), command.visit});
}

/// Applies the transaction on behalf of `session`, which is 0 if the requester has no session.
registry::Outcome StateMachine::change_registry(std::uint64_t index, const ChangeRegistry& command,
                                                std::uint64_t session) {
    const std::vector<std::string_view> identities(command.identities.begin(),
                                                   command.identities.end());
    const registry::RequestContext request{
        .session = session,
        .identities = identities,
        .at = change_number(index),
        .now_ms = command.now_ms,
        .most_data_bytes = level_ < level_of_large_nodes ? registry::max_data_bytes_of_level_1
                                                         : registry::max_data_bytes};
    registry::Outcome outcome = registry_.apply(request, command.parts);
    // orphaned_locks_ lists the ended sessions that still own lock nodes. This transaction may have
    // removed such nodes, so drop the sessions that own none any more.
    std::erase_if(orphaned_locks_, [&](std::uint64_t ended) {
        if (registry_.locks().contains(ended)) return false;
        registry_.end_locks(ended, request.at);  // frees its record of the removal
        return true;
    });
    return outcome;
}

/// Returns the registry's change number (ZooKeeper's zxid) for log index `index`:
///   (change_base(epoch) << 22) + index
///
/// If the founders' wall clocks are correct, the result increases across incarnations: the epoch
/// then grows by about one per second between two foundings, and no group commits 2^22 entries per
/// second. change_base() keeps the result below 2^53 until 2085, so programs that store all numbers
/// as doubles can compare it exactly.
std::uint64_t StateMachine::change_number(std::uint64_t index) const {
    return (change_base(epoch()) << change_index_bits) + index;
}

void StateMachine::begin_session(MemberId member) {
    sessions_[member] = change_number(++sessions_ever_);
}

/// Ends the member's registry session and removes its ephemeral nodes. If the member left
/// voluntarily, removes its lock nodes too. Otherwise the member may still believe that it holds
/// the locks, so they remain until the leader's EndLocks command. Checkpoints of user state
/// machines stop waiting for the member.
void StateMachine::end_session(std::uint64_t index, MemberId member, Departure reason) {
    user_machines_.remove_replica(index, member, reason);
    const auto ended = sessions_.extract(member);
    if (ended.empty()) return;
    const std::uint64_t session = ended.mapped();
    registry_.end_session(session, change_number(index));
    if (reason == Departure::left) {
        registry_.end_locks(session, change_number(index));
    } else if (registry_.locks().contains(session)) {
        orphaned_locks_.insert(session);
    }
}

void StateMachine::take(std::uint64_t index, const EndLocks& command, Effects& /*effects*/) {
    if (orphaned_locks_.erase(command.session) == 0) return;  // the session's locks are gone
    registry_.end_locks(command.session, change_number(index));
}

void StateMachine::take(std::uint64_t index, const Expire& command, Effects& /*effects*/) {
    registry_.expire(command.path, command.changed_at, command.children_at, change_number(index));
}

void StateMachine::find_orphaned_locks() {
    std::set<std::uint64_t> live;
    for (const auto& [member, session] : sessions_) live.insert(session);
    for (const auto& [session, paths] : registry_.locks()) {
        if (!live.contains(session)) orphaned_locks_.insert(session);
    }
}

registry::Registry data_without_members(StateMachine machine, std::uint64_t last) {
    const std::vector<MemberRecord> members = machine.roster();
    for (const MemberRecord& member : members) {
        machine.apply(++last, encode(Leave{member.id, Departure::left}));
    }
    const Clients clients = machine.clients();
    for (const auto& [session, client] : clients.all()) {
        machine.apply(++last, encode(CloseClient{client.server, {session, client.link, 0}}));
    }
    return machine.registry();
}

}  // namespace quorate::consensus
