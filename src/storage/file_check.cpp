#include "storage/file_check.h"

#include <set>

#include "storage/block_reader.h"
#include "storage/state_file.h"

namespace quorate::storage {

namespace {

/// Checks the blocks of segment `number`, and records its range of entries and any damage in
/// `checked`. `end` is the number of the next segment's first block, or 0 if there is no readable
/// next segment.
void check_log(BlockReader& file, std::uint64_t number, std::uint64_t end, KeptFile& checked) {
    const auto note = [&](const raft::Entry& entry) {
        if (checked.first_index == 0 || entry.index < checked.first_index)
            checked.first_index = entry.index;
        checked.last_index = entry.index;
        checked.term = entry.term;
        return true;
    };
    while (end == 0 || file.number() < end) {
        const std::uint64_t at = file.offset();
        const auto block = file.next();
        if (!block && end == 0 && file.is_torn()) return;
        if (!block || !file.follow(*block, note)) {
            checked.damage = damage_at(number, at, "the block is missing or corrupt");
            return;
        }
    }
}

/// A StateReader that discards its input, for verifying only that a snapshot is readable.
class Unused final : public raft::StateReader {
public:
    bool add(std::string_view) override { return true; }
    std::optional<raft::State> finish(const raft::Snapshot&) override { return raft::State(); }
};

void check_state(Folder& folder, MemberId owner, std::uint64_t number, KeptFile& checked) {
    const auto state = read_state(folder, owner, number, [] { return std::make_shared<Unused>(); });
    if (state) {
        checked.last_index = (*state)->index;
        checked.term = (*state)->term;
    } else {
        checked.damage = state.error();
    }
}

}  // namespace

std::vector<KeptFile> check_files(Folder& folder, MemberId owner) {
    std::vector<KeptFile> checked;
    const auto names = folder.names();
    if (!names) return checked;
    const std::vector<std::uint64_t> logs = numbers_in(*names, FileKind::log);
    for (std::size_t i = 0; i < logs.size(); ++i) {
        checked.push_back({name_of(FileKind::log, logs[i])});
        auto file = BlockReader::open(folder, owner, logs[i]);
        const auto next =
            i + 1 < logs.size() ? BlockReader::peek(folder, owner, logs[i + 1]) : std::nullopt;
        if (file) {
            check_log(*file, logs[i], next ? next->block : 0, checked.back());
        } else {
            checked.back().damage = file.error();
        }
    }
    for (const std::uint64_t number : numbers_in(*names, FileKind::state)) {
        checked.push_back({name_of(FileKind::state, number)});
        check_state(folder, owner, number, checked.back());
    }
    // A running member may have removed files during the check. Do not report those as damaged.
    if (const auto left = folder.names()) {
        const std::set<std::string> there(left->begin(), left->end());
        std::erase_if(checked, [&](const KeptFile& file) {
            return file.damage && !there.contains(file.name);
        });
    }
    return checked;
}

}  // namespace quorate::storage
