#include "group/core/group_state.h"
#include "consensus/epochs.h"

namespace quorate::group {

void GroupState::scan_unapplied(
    raft::EntryKind kind, const std::function<void(raft::Index, const consensus::Command&)>& visit,
    raft::Index first, raft::Index last) const {
    const raft::Log& log = raft->log();
    // Start no earlier than the log's first entry. applied() is the index of the last applied
    // command, which may have been compacted long ago.
    for (raft::Index index = std::max({first, machine->applied() + 1, log.first_index()});
         index <= std::min(last, log.last_index()); ++index) {
        const auto entry = log.find(index);
        if (entry.run().kind != kind) continue;
        if (const auto command = consensus::decode(entry->data)) visit(index, *command);
    }
}

std::size_t GroupState::count_unapplied_polls() const {
    std::size_t polls = 0;
    const auto count = [&polls](raft::Index, const consensus::Command& command) {
        polls += std::holds_alternative<consensus::OpenPoll>(command) ? 1 : 0;
    };
    scan_unapplied(raft::EntryKind::command, count);
    scan_unapplied(raft::EntryKind::application, count);
    return polls;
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
