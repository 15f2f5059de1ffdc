#include "group/membership/inheritance.h"

#include <algorithm>
#include <utility>

#include "codec/snapshot_image.h"
#include "group/membership/outsiders.h"
#include "raft/quorum.h"

namespace quorate::group {

namespace {

/// Returns whether some voters left cleanly, and a quorum would be possible had they stayed.
bool misses_leavers(const raft::Configuration& configuration, const Peers& peers) {
    const auto has_left = [&](MemberId id) {
        const Peer* peer = peers.find(id);
        return peer != nullptr && peer->left_cleanly;
    };
    const bool any =
        std::any_of(configuration.voters.begin(), configuration.voters.end(), has_left) ||
        std::any_of(configuration.outgoing.begin(), configuration.outgoing.end(), has_left);
    return any && raft::is_quorum(configuration,
                                  [&](MemberId id) { return has_left(id) || !peers.is_dead(id); });
}

}  // namespace

std::optional<wire::LogEnd> carry_over_claim(const Context& context, const GroupState& group,
                                             const Peers& peers) {
    const GroupSpec& spec = context.options.spec;
    const bool founds = context.options.member.role == Role::member && !context.leaving;
    if (!founds || spec.durable || !spec.refound_after) return std::nullopt;
    if (group.inheritance) return group.inheritance->as_of;
    if (!group.raft) return std::nullopt;
    if (group.machine->registry_changed_at() == 0 && group.machine->user_machines().all().empty()) {
        return std::nullopt;
    }
    if (!misses_leavers(group.raft->configuration(), peers)) return std::nullopt;
    const raft::Log& log = group.raft->log();
    return wire::LogEnd{group.epoch(), log.last_term(), log.last_index()};
}

std::optional<Inheritance> inherit(const Context& context, const GroupState& group,
                                   const Peers& peers) {
    const auto claim = carry_over_claim(context, group, peers);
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
    return Inheritance{consensus::data_without_members(std::move(machine), log.last_index()),
                       *claim, std::move(machines)};
}

bool has_better_claim(const Context& context, const GroupState& group, MemberId id,
                      const Peer& peer) {
    const auto& theirs = peer.standing.inheritance;
    if (!theirs || !group.inheritance) return theirs.has_value();
    const wire::LogEnd& ours = group.inheritance->as_of;
    return *theirs == ours ? id < context.self : ours < *theirs;
}

std::size_t count_founders(const Context& context, const Peers& peers) {
    const auto& all = peers.all();
    return static_cast<std::size_t>(std::count_if(all.begin(), all.end(), [&](const auto& each) {
        const Peer& peer = each.second;
        // Count a peer even if its group size differs. If a resize was in progress, the members
        // converge on one size only after they have abandoned the incarnation (sizes.h).
        return answers(context, peers, peer) && peer.same_but_size &&
               peer.intro.role != Role::observer &&
               (!peer.standing.incarnation || peer.standing.inheritance);
    }));
}

}  // namespace quorate::group
