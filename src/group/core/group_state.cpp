#include "group/core/group_state.h"
#include "consensus/epochs.h"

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

}  // namespace quorate::group
