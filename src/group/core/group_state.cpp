#include "group/core/group_state.h"
#include "consensus/epochs.h"
#include "group/core/peers.h"

namespace quorate::group {

void GroupState::for_each_unapplied(
    const std::function<void(const consensus::Command&)>& visit) const {
    const raft::Log& log = raft->log();
    // Start no earlier than the log's first entry. applied() is the index of the last applied
    // command, which may have been compacted long ago.
    const raft::Index from = std::max(machine->applied() + 1, log.first_index());
    for (raft::Index index = from; index <= log.last_index(); ++index) {
        const raft::Entry& entry = log.at(index);
        if (entry.kind != raft::EntryKind::command) continue;
        if (const auto command = consensus::decode(entry.data)) visit(*command);
    }
}

std::uint64_t GroupState::latest_epoch() const {
    std::uint64_t latest = epoch();
    for_each_unapplied([&latest](const consensus::Command& command) {
        const auto* raise = std::get_if<consensus::RaiseEpoch>(&command);
        if (raise != nullptr && raise->epoch <= consensus::max_epoch)
            latest = consensus::covering_epoch(latest, raise->epoch);
    });
    return latest;
}

bool supports_level(const GroupState& group, const Peers& peers, std::uint16_t needed) {
    if (group.machine->level() >= needed) return true;
    const auto is_older = [&](MemberId id) {
        const Peer* const peer = group.has(id) ? nullptr : peers.find(id);
        return peer != nullptr && peer->intro.level < needed;
    };
    return group.machine->level_of_all() >= needed &&
           std::ranges::none_of(group.raft->configuration().voters, is_older);
}

}  // namespace quorate::group
