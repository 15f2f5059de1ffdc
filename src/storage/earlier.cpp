#include "storage/earlier.h"

#include <algorithm>

#include "storage/block_reader.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

namespace {

/// Collects the log entries between two snapshots: those with an index in (behind, up_to].
class EntriesBetween {
public:
    EntriesBetween(raft::Index behind, raft::Index up_to) : behind_(behind), up_to_(up_to) {}

    /// Processes the next block. Returns false if the block is malformed, or if it shows that the
    /// range cannot be rebuilt: the log was truncated to before index `behind`, or was replaced by
    /// a received snapshot with a higher index.
    bool take(const Block& block, const std::shared_ptr<const void>& memory) {
        const std::string_view content = block.content;
        if (block.kind == Block::Kind::beginning) {
            const auto before = LogEnd::read(content);
            if (!before) return false;
            last_ = before->last;
        } else if (block.kind == Block::Kind::truncation) {
            last_ = word_at(content, 0) - 1;
            if (last_ < behind_) return false;
            keep_to(last_);
        } else if (block.kind == Block::Kind::base) {
            const bool received = word_at(content, 3) != 0;
            if (!received) return true;
            last_ = word_at(content, 1);
            entries_.clear();
            return last_ <= behind_;
        } else if (block.kind == Block::Kind::entries) {
            return add(EntryReader(content, memory));
        }
        return true;
    }
    /// Returns the entries of the range, or an empty sequence if any entry is missing.
    raft::Entries all() {
        keep_to(up_to_);
        if (entries_.size() != up_to_ - behind_) return {};
        return std::move(entries_);
    }

private:
    void keep_to(raft::Index last) {
        if (entries_.empty() || entries_.back().index <= last) return;
        const raft::Index before = entries_.front().index - 1;
        entries_.shorten_to(last - std::min(last, before));
    }
    bool add(EntryReader entries) {
        while (!entries.at_end()) {
            auto entry = entries.next();
            if (!entry) return false;
            if (++last_ <= behind_) continue;
            entry->index = last_;
            entries_.push_back(std::move(*entry));
        }
        return true;
    }

    const raft::Index behind_;
    const raft::Index up_to_;
    raft::Index last_ = 0;
    raft::Entries entries_;
};

raft::Entries read_between(Folder& folder, MemberId owner, const LogState& log_state,
                           raft::Index behind) {
    EntriesBetween entries(behind, log_state.end.state.index);
    for (std::size_t i = 0; i < log_state.files.size(); ++i) {
        const LogState::LogFile& each = log_state.files[i];
        const bool newest = i + 1 == log_state.files.size();
        if (!newest && each.last <= behind) continue;
        auto file = BlockReader::open(folder, owner, each.number);
        if (!file) return {};
        const std::uint64_t end =
            newest ? log_state.last_block + 1 : log_state.files[i + 1].first_block;
        while (file->number() < end) {
            const auto block = file->next();
            if (!block || !entries.take(*block, file->memory())) return {};
        }
    }
    return entries.all();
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
