#include "storage/file_check.h"

#include <algorithm>
#include <set>

#include "storage/block_reader.h"
#include "storage/state_file.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

namespace {

/// Adds the entries of `block` to the range in `checked`, and advances `last`, the log's last
/// index. Returns false if the block's content is malformed.
bool note_entries(const Block& block, const std::shared_ptr<const void>& memory, raft::Index& last,
                  CheckedFile& checked) {
    const std::string_view content = block.content;
    if (block.kind == Block::Kind::beginning) {
        const auto before = LogEnd::read(content);
        if (before) last = before->last;
        return before.has_value();
    }
    if (block.kind == Block::Kind::truncation) last = word_at(content, 0) - 1;
    if (block.kind == Block::Kind::base && word_at(content, 3) != 0) {
        last = word_at(content, 1);
    }
    if (block.kind != Block::Kind::entries) return true;
    for (EntryReader entries(content, memory); !entries.at_end();) {
        const auto entry = entries.next();
        if (!entry) return false;
        ++last;
        checked.first = checked.first == 0 ? last : std::min(checked.first, last);
        checked.last = last;
        checked.term = entry->term;
    }
    return true;
}

/// Checks the blocks of segment `number`, and records its range of entries and any damage in
/// `checked`. `end` is the number of the next segment's first block, or 0 if there is no readable
/// next segment.
void check_log(BlockReader& file, std::uint64_t number, std::uint64_t end, CheckedFile& checked) {
    raft::Index last = 0;
    while (end == 0 || file.number() < end) {
        const std::uint64_t at = file.offset();
        const auto block = file.next();
        if (!block && end == 0 && file.is_torn()) return;
        if (!block || !note_entries(*block, file.memory(), last, checked)) {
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

void check_state(Folder& folder, MemberId owner, std::uint64_t number, CheckedFile& checked) {
    const auto state = read_state(folder, owner, number, [] { return std::make_shared<Unused>(); });
    if (state) {
        checked.last = (*state)->index;
        checked.term = (*state)->term;
    } else {
        checked.damage = state.error();
    }
}

std::vector<std::uint64_t> numbers_of(const std::vector<std::string>& names, FileKind kind) {
    std::vector<std::uint64_t> numbers;
    for (const std::string& name : names) {
        if (const auto number = number_in(name, kind)) numbers.push_back(*number);
    }
    std::sort(numbers.begin(), numbers.end());
    return numbers;
}

}  // namespace

std::vector<CheckedFile> check_files(Folder& folder, MemberId owner) {
    std::vector<CheckedFile> checked;
    const auto names = folder.names();
    if (!names) return checked;
    const std::vector<std::uint64_t> logs = numbers_of(*names, FileKind::log);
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
    for (const std::uint64_t number : numbers_of(*names, FileKind::state)) {
        checked.push_back({name_of(FileKind::state, number)});
        check_state(folder, owner, number, checked.back());
    }
    // A running member may have removed files during the check. Do not report those as damaged.
    if (const auto left = folder.names()) {
        const std::set<std::string> there(left->begin(), left->end());
        std::erase_if(checked, [&](const CheckedFile& file) {
            return file.damage && !there.contains(file.name);
        });
    }
    return checked;
}

}  // namespace quorate::storage
