#include "group/core/group_state.h"
#include "consensus/epochs.h"

namespace quorate::group {

namespace {

void visit_unapplied(const GroupState& group, raft::EntryKind kind,
                     const std::function<void(const consensus::Command&)>& visit) {
    const raft::Log& log = group.raft->log();
    // Start no earlier than the log's first entry. applied() is the index of the last applied
    // command, which may have been compacted long ago.
    const raft::Index from = std::max(group.machine->applied() + 1, log.first_index());
    for (raft::Index index = from; index <= log.last_index(); ++index) {
        const raft::Entry& entry = log.at(index);
        if (entry.kind != kind) continue;
        if (const auto command = consensus::decode(entry.data)) visit(*command);
    }
}

}  // namespace

void GroupState::for_each_unapplied(
    const std::function<void(const consensus::Command&)>& visit) const {
    visit_unapplied(*this, raft::EntryKind::command, visit);
}

std::size_t GroupState::count_unapplied_polls() const {
    std::size_t polls = 0;
    const auto count = [&polls](const consensus::Command& command) {
        polls += std::holds_alternative<consensus::OpenPoll>(command) ? 1 : 0;
    };
    for_each_unapplied(count);
    if (latest_level() >= consensus::level_of_exactly_once)
        visit_unapplied(*this, raft::EntryKind::application, count);
    return polls;
}

std::uint16_t GroupState::latest_level() const {
    std::uint16_t latest = machine->level();
    for_each_unapplied([&latest](const consensus::Command& command) {
        if (const auto* raise = std::get_if<consensus::RaiseLevel>(&command))
            latest = std::max(latest, raise->level);
    });
    return latest;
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
