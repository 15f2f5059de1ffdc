#include "storage/earlier.h"

#include <algorithm>

#include "storage/block_reader.h"

namespace quorate::storage {

namespace {

void drop_entries_after(raft::Index last, raft::Entries& entries) {
    if (entries.empty() || entries.back().index <= last) return;
    entries.shorten_to(last - std::min(last, entries.front().index - 1));
}

/// Returns the entries from index `behind` + 1 up to the latest snapshot. Returns none if any is
/// missing or unreadable, if the log was truncated to before `behind`, or if a received snapshot
/// with a higher index has replaced it.
raft::Entries read_between(Folder& folder, MemberId owner, const LogState& log_state,
                           raft::Index behind) {
    raft::Entries entries;
    const auto collect = [&](raft::Entry& entry) {
        if (entry.index > behind) entries.push_back(std::move(entry));
        return true;
    };
    for (std::size_t i = 0; i < log_state.files.size(); ++i) {
        if (i + 1 < log_state.files.size() && log_state.files[i].last <= behind) continue;
        auto file = BlockReader::open(folder, owner, log_state.files[i].number);
        if (!file) return {};
        while (file->number() < log_state.end_of_file(i)) {
            const auto block = file->next();
            if (!block || !file->follow(*block, collect)) return {};
            if (block->replaces_log()) {
                if (file->last_index() > behind) return {};
                entries.clear();
            } else if (block->kind == Block::Kind::truncation) {
                if (file->last_index() < behind) return {};
                drop_entries_after(file->last_index(), entries);
            }
        }
    }
    drop_entries_after(log_state.end.state.index, entries);
    if (entries.size() != log_state.end.state.index - behind) return {};
    return entries;
}

}  // namespace

std::optional<io::LogStore::Earlier> read_earlier(Folder& folder, MemberId owner,
                                                  const LogState& log_state, raft::Index wanted,
                                                  const raft::MakeStateReader& read) {
    if (wanted > log_state.end.state.index) return std::nullopt;
    auto from = std::find_if(log_state.earlier.rbegin(), log_state.earlier.rend(),
                             [&](const SavedState& state) { return state.index < wanted; });
    if (from == log_state.earlier.rend() && from != log_state.earlier.rbegin()) --from;
    for (; from != log_state.earlier.rend(); --from) {
        raft::Entries entries = read_between(folder, owner, log_state, from->index);
        auto base = entries.empty() ? Result<std::shared_ptr<const raft::Snapshot>>(nullptr)
                                    : read_state(folder, owner, from->file, read);
        if (base && *base) return io::LogStore::Earlier{std::move(*base), std::move(entries)};
        if (from == log_state.earlier.rbegin()) break;
    }
    return std::nullopt;
}

}  // namespace quorate::storage
