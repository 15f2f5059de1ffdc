#include "group/membership/carried_state.h"

#include <algorithm>
#include <utility>

#include "codec/snapshot_image.h"
#include "group/membership/discovery_rules.h"
#include "raft/quorum.h"

namespace quorate::group {

namespace {
wire::LogEnd log_end_of(const GroupState& group) {
    const raft::Log& log = group.raft->log();
    return {group.machine->founding().epoch, log.last_term(), log.last_index()};
}
}  // namespace

bool holds_state(const GroupState& group) {
    const consensus::StateMachine& machine = *group.machine;
    if (machine.registry_changed_at() != 0 || !machine.user_machines().all().empty()) return true;
    // Check unapplied entries too: the leader may have acknowledged the registry's first write
    // without notifying this member of the commit.
    const raft::Log& log = group.raft->log();
    const raft::Index first = std::max(group.raft->handed_out() + 1, log.first_index());
    for (raft::Index index = first; index <= log.last_index(); ++index) {
        if (log.at(index).kind == raft::EntryKind::application) return true;
    }
    return false;
}

bool majority_has_crashed(const GroupState& group, const Peers& peers) {
    return !raft::is_quorum(group.raft->configuration(), [&](MemberId id) {
        const Peer* peer = peers.find(id);
        return peer == nullptr || !peer->is_dead() || peer->left_cleanly;
    });
}

bool other_voters_left_cleanly(const Context& context, const GroupState& group,
                               const Peers& peers) {
    return std::ranges::all_of(group.raft->configuration().distinct_voters(), [&](MemberId id) {
        const Peer* peer = peers.find(id);
        return id == context.self || (peer != nullptr && peer->left_cleanly);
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
        return theirs.inheritance &&
               (!theirs.incarnation || *theirs.inheritance < log_end_of(group)) &&
               answers(context, peers, each.second);
    };
    return context.options.member.keep_state_on_reset || watch.has_waited_long() ||
           !majority_has_crashed(group, peers) || std::ranges::any_of(peers.all(), offers);
}

std::optional<wire::LogEnd> carry_over_claim(const Context& context, const GroupState& group,
                                             const Peers& peers, const QuorumWatch& watch) {
    const bool founds = context.options.member.role == Role::member && !context.life.is_leaving() &&
                        !context.life.only_joins();
    if (!founds || context.options.spec.durable) return std::nullopt;
    if (group.inheritance) return group.inheritance->as_of;
    if (!group.raft || !holds_state(group) || !state_survives(context, group, peers, watch))
        return std::nullopt;
    return log_end_of(group);
}

std::optional<CarriedState> inherit(const Context& context, const GroupState& group,
                                    const Peers& peers, const QuorumWatch& watch) {
    const auto claim = carry_over_claim(context, group, peers, watch);
    if (!claim || group.inheritance) return group.inheritance;
    consensus::StateMachine machine = *group.machine;
    machine.record_registry_into(nullptr);
    // Apply uncommitted entries too, because the leader may have committed them without notifying
    // this member.
    const raft::Log& log = group.raft->log();
    for (raft::Index index = group.raft->handed_out() + 1; index <= log.last_index(); ++index) {
        const raft::Entry& entry = log.at(index);
        if (codec::changes_state(entry, Role::member)) machine.apply(index, entry.data);
    }
    consensus::UserMachines machines = machine.user_machines().carried_over(log.last_index());
    const std::uint16_t level = machines.all().empty() ? std::uint16_t{0} : machine.level();
    return CarriedState{consensus::data_without_members(std::move(machine), log.last_index()),
                        *claim, std::move(machines), level};
}

bool has_better_claim(const Context& context, const GroupState& group, MemberId id,
                      const Peer& peer) {
    const auto& theirs = peer.standing.inheritance;
    if (!theirs || !group.inheritance) return theirs.has_value();
    const wire::LogEnd& ours = group.inheritance->as_of;
    return *theirs == ours ? id < context.self : ours < *theirs;
}

}  // namespace quorate::group
