#include "group/membership/carried_state.h"

#include <algorithm>
#include <utility>

#include "base/variants.h"
#include "codec/snapshot_image.h"
#include "group/membership/discovery_rules.h"
#include "raft/quorum.h"

namespace quorate::group {

namespace {
wire::LogEnd log_end_of(const GroupState& group) {
    const raft::Log& log = group.raft->log();
    return {group.machine->founding().epoch, log.last_term(), log.last_index(), group.epoch()};
}

bool may_be_write(const raft::Entry& entry) {
    if (entry.kind != raft::EntryKind::application) return false;
    const auto command = consensus::decode(entry.data);
    if (!command) return true;
    if (const auto* message = std::get_if<consensus::OrderedMessage>(&*command))
        return message->for_machine;
    return !base::is_one_of<consensus::ControlMachine, consensus::OpenClient,
                            consensus::CloseClient>(*command);
}

bool has_commands(const consensus::UserMachine& machine) {
    return machine.commands.end() > 0;
}

bool report_lost_parts(const Context& context, const registry::Registry& nodes,
                       const consensus::UserMachines& machines, const wire::LogEnd& as_of,
                       const std::optional<wire::LogEnd>& origin) {
    // A later incarnation need not descend from this one, so only equal epochs are comparable.
    if (origin && origin->epoch == as_of.epoch && as_of <= *origin) return false;
    std::string parts =
        "registry nodes: " + std::to_string(nodes.tree().root().children.totals().nodes);
    for (const consensus::UserMachine& machine : machines.all()) {
        if (has_commands(machine))
            parts += "; state machine \"" + std::string(machine.name()) + '"';
    }
    context.log_error("discarding this member's state (" + parts + "; epoch " +
                      std::to_string(as_of.epoch) + ", log index " + std::to_string(as_of.index) +
                      "): the group continues from another state, which may lack these writes. "
                      "Write them again, and make the group durable to prevent this");
    return true;
}
}  // namespace

bool holds_state(const GroupState& group) {
    const consensus::StateMachine& machine = *group.machine;
    if (machine.registry_changed_at() != 0 ||
        std::ranges::any_of(machine.user_machines().all(), has_commands))
        return true;
    // The vote that passes a proposal may be committed already.
    if (std::ranges::any_of(machine.open_polls(),
                            [](const auto& each) { return each.second.proposal.has_value(); }))
        return true;
    // Check unapplied entries too: the leader may have acknowledged the registry's first write
    // without notifying this member of the commit.
    const raft::Log& log = group.raft->log();
    const raft::Index first = std::max(group.raft->handed_out() + 1, log.first_index());
    for (raft::Index index = first; index <= log.last_index(); ++index) {
        if (may_be_write(log.at(index))) return true;
    }
    return false;
}

bool majority_has_crashed(const GroupState& group, const Peers& peers) {
    return !raft::is_quorum(group.raft->configuration(), [&](MemberId id) {
        return !peers.is_dead(id) || peers.has_left_cleanly(id);
    });
}

bool other_voters_left_cleanly(const Context& context, const GroupState& group,
                               const Peers& peers) {
    return std::ranges::all_of(group.raft->configuration().distinct_voters(), [&](MemberId id) {
        return id == context.self || peers.has_left_cleanly(id);
    });
}

bool state_survives(const Context& context, const GroupState& group, const Peers& peers,
                    const QuorumWatch& watch) {
    // If a peer offers its registry to the next incarnation, this member offers its own too, so
    // that the more recent one survives.
    //
    // That rule alone allows a cycle: A keeps offering because B does, and B because A does. To
    // break the cycle, a peer that is still in an incarnation counts only if its log is older than
    // this member's.
    const auto offers = [&](const auto& each) {
        const wire::Standing& theirs = each.second.standing;
        return theirs.inheritance && !is_donor(each.second) &&
               (!theirs.incarnation || *theirs.inheritance < log_end_of(group)) &&
               answers(context, peers, each.second);
    };
    return context.options.member.keep_state_on_reset || watch.has_waited_long() ||
           !majority_has_crashed(group, peers) || std::ranges::any_of(peers.all(), offers);
}

std::optional<wire::LogEnd> carry_over_claim(const Context& context, const GroupState& group,
                                             const Peers& peers, const QuorumWatch& watch) {
    if (context.options.member.role == Role::witness || context.life.is_leaving() ||
        context.options.spec.durable)
        return std::nullopt;
    if (group.awaited_inheritance) return group.awaited_inheritance;
    if (group.inheritance) return group.inheritance->as_of;
    if (!group.raft || !holds_state(group) || !state_survives(context, group, peers, watch))
        return std::nullopt;
    return log_end_of(group);
}

bool is_donor(const Peer& peer) {
    return peer.standing.inheritance &&
           (peer.intro.role == Role::observer || peer.standing.only_joins);
}

consensus::StateMachine state_at_end_of_log(const GroupState& group) {
    consensus::StateMachine machine = *group.machine;
    machine.record_registry_into(nullptr);
    const raft::Log& log = group.raft->log();
    for (raft::Index index = group.raft->handed_out() + 1; index <= log.last_index(); ++index) {
        const raft::Entry& entry = log.at(index);
        if (codec::changes_state(entry, Role::member)) machine.apply(index, entry.data);
    }
    return machine;
}

CarriedState carried_part_of(consensus::StateMachine machine, const wire::LogEnd& as_of) {
    consensus::UserMachines machines = machine.user_machines().carried_over(as_of.index);
    const std::uint16_t level = machines.all().empty() ? std::uint16_t{0} : machine.level();
    return CarriedState{consensus::data_without_members(std::move(machine), as_of.index), as_of,
                        std::move(machines), level};
}

std::optional<CarriedState> inherit(const Context& context, const GroupState& group,
                                    const Peers& peers, const QuorumWatch& watch) {
    const auto claim = carry_over_claim(context, group, peers, watch);
    if (!claim || group.inheritance || !may_found(context)) return group.inheritance;
    return carried_part_of(state_at_end_of_log(group), *claim);
}

bool has_better_claim(const Context& context, const GroupState& group, MemberId id,
                      const Peer& peer) {
    const auto& theirs = peer.standing.inheritance;
    if (!theirs || !group.inheritance) return theirs.has_value();
    const wire::LogEnd& ours = group.inheritance->as_of;
    return *theirs == ours ? id < context.self : ours < *theirs;
}

bool report_if_lost(const Context& context, const CarriedState& state,
                    const std::optional<wire::LogEnd>& origin) {
    // A donor reports the loss of its own state.
    return state.donor.empty() &&
           report_lost_parts(context, state.registry, state.machines, state.as_of, origin);
}

bool report_if_lost(const Context& context, const GroupState& group,
                    const std::optional<wire::LogEnd>& origin) {
    return report_lost_parts(context, group.machine->registry(), group.machine->user_machines(),
                             log_end_of(group), origin);
}

}  // namespace quorate::group
