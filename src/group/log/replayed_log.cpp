#include "group/log/replayed_log.h"

#include <algorithm>
#include <utility>

#include "base/ids.h"
#include "codec/snapshot_image.h"

namespace quorate::group {

ReplayedLog replay_log(const io::LogStore::Stored& stored, Role role,
                       std::optional<raft::Index> wanted) {
    ReplayedLog again;
    const bool collects_messages = wanted && role != Role::witness;
    const auto apply = [&](consensus::StateMachine& to, const raft::Entries& entries) {
        for (const raft::Entry& entry : entries) {
            if (entry.index > stored.applied) break;
            if (!codec::changes_state(entry, role)) continue;
            for (consensus::Effect& effect : to.apply(entry.index, entry.data)) {
                auto* ordered = std::get_if<consensus::Ordered>(&effect);
                if (ordered != nullptr && collects_messages && entry.index >= *wanted) {
                    again.messages.push_back({std::move(*ordered), entry.term});
                }
            }
        }
    };
    again.from = stored.base->index + 1;
    if (stored.earlier) {
        again.from = stored.earlier->base->index + 1;
        consensus::StateMachine former = codec::LoadedImage::in(*stored.earlier->base).machine();
        apply(former, stored.earlier->entries);
    }
    again.from = std::max(again.from, wanted.value_or(0));
    again.machine =
        std::make_unique<consensus::StateMachine>(codec::LoadedImage::in(*stored.base).machine());
    apply(*again.machine, stored.entries);
    return again;
}

bool contradicts_role(const io::LogStore::Stored& stored, Role role) {
    const bool is_witness = role == Role::witness;
    const auto contradicts = [&](const consensus::MemberRecord& member) {
        return member.id == stored.self && (member.role == Role::witness) != is_witness;
    };
    // An evicted voter is missing from the roster, but keeps its seat.
    const raft::Configuration& seats = stored.base->configuration;
    if (seats.is_voter(stored.self) && base::is_among(stored.self, seats.witnesses) != is_witness)
        return true;
    if (std::ranges::any_of(codec::LoadedImage::in(*stored.base).machine().roster(), contradicts))
        return true;
    for (const raft::Entry& entry : stored.entries) {
        if (entry.kind != raft::EntryKind::command) continue;
        const auto command = consensus::decode(entry.data);
        const auto* join = command ? std::get_if<consensus::Join>(&*command) : nullptr;
        if (join != nullptr && contradicts(join->member)) return true;
    }
    return false;
}

}  // namespace quorate::group
