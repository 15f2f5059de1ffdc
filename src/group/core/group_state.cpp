#include "group/core/group_state.h"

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

}  // namespace quorate::group
