#include "storage/journal.h"

#include <algorithm>

#include "storage/block_reader.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

Journal::Journal(Folder& folder, MemberId owner, std::uint64_t seed, Standing standing,
                 const JournalLimits& limits)
    : folder_(folder),
      owner_(owner),
      limits_(limits),
      random_(seed),
      standing_(std::move(standing)),
      segments_(folder, limits.file_bytes, std::exchange(standing_.spares, {})) {}

Result<> Journal::begin() {
    // A previous process may have been killed after renaming a segment to a spare but before
    // syncing the directory. Make that rename durable before the spare is overwritten.
    if (auto synced = folder_.sync(); !synced) return synced;
    key_ = next_key();
    ++standing_.end.run;
    rebooted_ = standing_.end.is_before(folder_.boot());
    standing_.end.boot = folder_.boot();
    if (standing_.files.empty()) {
        std::string first;
        put_block(first, key_, {Block::Kind::beginning, 1, 0, standing_.end.text()});
        standing_.last_block = 1;
        if (auto begun = begin_file(first, 1); !begun) return begun;
        return clear_up();
    }
    const Standing::LogFile newest = standing_.files.back();
    auto copy = copy_of(newest, key_);
    if (!copy) return copy.error();
    std::string run;
    put_word(run, standing_.end.run);
    put_word(run, standing_.end.boot);
    put_block(*copy, key_, {Block::Kind::run, ++standing_.last_block, newest.first_block - 1, run});
    standing_.files.pop_back();
    if (auto begun = begin_file(*copy, newest.first_block); !begun) return begun;
    if (auto kept = keep_as_spare(newest.number); !kept) return kept;
    return clear_up();
}

/// Returns the blocks of segment `file`, checksummed with the new `key`. Recovery has already read
/// them all, so an unreadable block is an error.
Result<std::string> Journal::copy_of(const Standing::LogFile& file, const FileKey& key) const {
    auto blocks = BlockReader::open(folder_, owner_, file.number);
    if (!blocks) return blocks.error();
    std::string copy;
    while (blocks->number() <= standing_.last_block) {
        const auto block = blocks->next();
        if (!block) {
            return Error{ErrorCode::unusable_data,
                         name_of(FileKind::log, file.number) +
                             " changed during startup: the block at byte " +
                             std::to_string(blocks->offset()) + " is no longer readable"};
        }
        put_block(copy, key, {block->kind, block->number, file.first_block - 1, block->content});
    }
    return copy;
}

Result<> Journal::begin_file(const std::string& blocks, std::uint64_t first_block) {
    // Reserve space for a sync marker after the blocks.
    auto room = segments_.take(FileHeader::bytes + blocks.size() + Block::header_bytes);
    if (!room) return room.error();
    file_ = std::move(room->file);
    // The segment gets its final name only after the fsync, so its header can already record these
    // blocks as synced.
    const FileHeader header{
        FileKind::log, key_, {first_block, file_->size(), standing_.last_block}};
    std::string bytes = header.text() + blocks;
    written_ = 0;
    if (auto written = append(bytes); !written) return written;
    auto named = sync_and_name(folder_, *file_, room->name, name_of(FileKind::log, key_.number));
    if (!named) return named;
    synced_ = told_ = standing_.last_block;
    standing_.files.push_back({key_.number, first_block, standing_.end.last, file_->size()});
    return Done{};
}

/// Returns how many bytes of the next segment should be preallocated by now. Preallocation starts
/// when the current segment is a quarter full, and advances twice as fast as the log.
std::uint64_t Journal::room_wanted() const {
    return 2 * (written_ - std::min(written_, std::uint64_t{limits_.file_bytes / 4}));
}

Result<> Journal::add(Block::Kind kind, std::string_view content) {
    close_entries();
    Block block{kind, standing_.last_block + 1, synced_, content};
    // Always leave space in the segment for a sync marker after the last block.
    const std::size_t for_a_mark = kind == Block::Kind::mark ? 0 : Block::header_bytes;
    if (written_ + waiting_.size() + block.size() + for_a_mark > file_->size()) {
        if (auto synced = sync(); !synced) return synced;
        key_ = next_key();
        // Start a new segment with this block. A block larger than the segment size gets an
        // oversized segment of its own.
        std::string first;
        put_block(first, key_,
                  {Block::Kind::beginning, block.number, synced_, standing_.end.text()});
        ++block.number;
        block.synced = synced_;
        put_block(first, key_, block);
        const std::uint64_t first_block = block.number - 1;
        standing_.last_block = block.number;
        return begin_file(first, first_block);
    }
    put_block(waiting_, key_, block);
    told_ = synced_;
    standing_.last_block = block.number;
    return Done{};
}

Result<> Journal::add(const raft::HardState& state) {
    std::string content;
    for (const std::uint64_t each : {state.term, state.voted_for.high, state.voted_for.low}) {
        put_word(content, each);
    }
    auto added = add(Block::Kind::hard_state, content);
    standing_.end.hard_state = state;
    return added;
}

Result<> Journal::add(const Truncation& truncation) {
    std::string content;
    put_word(content, truncation.from);
    auto added = add(Block::Kind::truncation, content);
    standing_.end.last = truncation.from - 1;
    standing_.files.back().last = standing_.end.last;
    return added;
}

/// Consecutive entries share one block, as long as they fit in the current segment.
Result<> Journal::add(const raft::Entry& entry) {
    const std::size_t before = waiting_.size();
    if (!entries_at_) {
        entries_at_ = before;
        waiting_.append(Block::header_bytes, '\0');
    }
    const std::size_t begin = waiting_.size();
    put_entry(waiting_, entry);
    Result<> added = Done{};
    if (written_ + waiting_.size() + Block::header_bytes > file_->size()) {
        const std::string alone = waiting_.substr(begin);
        waiting_.resize(before);
        if (*entries_at_ == before) entries_at_.reset();
        added = add(Block::Kind::entries, alone);
    }
    standing_.end.last = entry.index;
    standing_.files.back().last = entry.index;
    return added;
}

void Journal::close_entries() {
    if (!entries_at_) return;
    close_block(waiting_, *std::exchange(entries_at_, std::nullopt), key_,
                {Block::Kind::entries, ++standing_.last_block, synced_, {}});
    told_ = synced_;
}

Result<> Journal::add(const Identity& identity) {
    std::string content;
    put_word(content, identity.self.high);
    put_word(content, identity.self.low);
    auto added = add(Block::Kind::identity, content);
    standing_.end.self = identity.self;
    return added;
}

Result<> Journal::add(const Applied& applied) {
    if (applied.up_to <= standing_.end.applied) return Done{};
    std::string content;
    put_word(content, applied.up_to);
    auto added = add(Block::Kind::applied, content);
    standing_.end.applied = applied.up_to;
    return added;
}

Result<> Journal::add(const Acted& acted) {
    std::string content;
    put_word(content, static_cast<std::uint64_t>(acted.at.count()));
    auto added = add(Block::Kind::acted, content);
    standing_.end.note_act(acted.at);
    return added;
}

Result<> Journal::add(const SavedState& state, bool received) {
    std::string content;
    for (const std::uint64_t each :
         {state.file, state.index, state.term, std::uint64_t{received}}) {
        put_word(content, each);
    }
    auto added = add(Block::Kind::base, content);
    const SavedState before = std::exchange(standing_.end.state, state);
    if (before.file != 0) standing_.earlier.push_back(before);
    if (received) {
        for (const SavedState& each : std::exchange(standing_.earlier, {})) {
            standing_.leftovers.push_back(name_of(FileKind::state, each.file));
        }
        standing_.end.applied = 0;
        standing_.end.last = state.index;
        standing_.files.back().last = state.index;
    }
    return added;
}

Result<> Journal::write() {
    close_entries();
    if (waiting_.empty()) return Done{};
    auto written = append(waiting_);
    waiting_.clear();
    return written;
}

/// Pads the write with zeros to a page boundary. A partial page write to a recycled segment would
/// make the kernel first read the old page from disk, which would stall the log.
Result<> Journal::append(std::string& blocks) {
    constexpr std::uint64_t page = 4096;
    const std::uint64_t end = written_ + blocks.size();
    const std::uint64_t page_end = std::min((end + page - 1) / page * page, file_->size());
    blocks.resize(std::max(end, page_end) - written_);
    auto written = file_->write(written_, blocks);
    written_ = end;
    return written;
}

Result<> Journal::sync() {
    if (auto written = write(); !written) return written;
    if (synced_ == standing_.last_block) return Done{};
    if (auto synced = file_->sync(); !synced) return synced;
    synced_ = standing_.last_block;
    return Done{};
}

Result<> Journal::mark() {
    if (is_marked()) return Done{};
    if (auto added = add(Block::Kind::mark, {}); !added) return added;
    return write();
}

Result<> Journal::forget() {
    if (synced_ != standing_.last_block) return Done{};
    if (auto chosen = let_earlier_states_go(); !chosen) return chosen;
    const std::size_t files = standing_.files.size();
    const SavedState& oldest =
        standing_.earlier.empty() ? standing_.end.state : standing_.earlier.front();
    while (standing_.files.size() > 1 && standing_.files.front().last <= oldest.index) {
        if (auto kept = keep_as_spare(standing_.files.front().number); !kept) return kept;
        standing_.files.pop_front();
    }
    if (files == standing_.files.size() && standing_.leftovers.empty()) return Done{};
    return clear_up();
}

/// Keeps the newest older snapshots that are needed to replay the last `entries_for_replays`
/// entries, within the byte limits of JournalLimits. Schedules the other snapshots for removal.
Result<> Journal::let_earlier_states_go() {
    std::deque<SavedState>& earlier = standing_.earlier;
    const raft::Index last = standing_.end.last;
    const raft::Index wanted = last - std::min(last, limits_.entries_for_replays);
    std::size_t staying = 0;
    std::uint64_t bytes = 0;
    raft::Index next = standing_.end.state.index;
    for (std::size_t place = earlier.size(); place > 0 && next > wanted;) {
        const SavedState state = earlier[--place];
        const std::string name = name_of(FileKind::state, state.file);
        const auto file = folder_.open(name);
        if (!file && is_gone(folder_, name)) {
            earlier.erase(earlier.begin() + static_cast<std::ptrdiff_t>(place));
            continue;
        }
        if (!file) return file.error();
        bytes += (*file)->size();
        if (bytes > limits_.earlier_states_bytes) break;
        if (log_bytes_from(state.index) > limits_.log_bytes_for_replays) break;
        next = state.index;
        ++staying;
    }
    for (; earlier.size() > staying; earlier.pop_front()) {
        standing_.leftovers.push_back(name_of(FileKind::state, earlier.front().file));
    }
    return Done{};
}

/// Returns the total size of the segments that are kept only for a replay of the entries after
/// `index`.
std::uint64_t Journal::log_bytes_from(raft::Index index) const {
    std::uint64_t bytes = 0;
    bool wanted = false;
    for (const Standing::LogFile& file : standing_.files) {
        if (file.last > standing_.end.state.index || &file == &standing_.files.back()) break;
        wanted = wanted || file.last > index;
        if (wanted) bytes += file.bytes;
    }
    return bytes;
}

/// Turns segment `file` into a spare, or schedules its removal if there are enough spares. The
/// caller must then call clear_up(), so that the rename is durable before the spare is overwritten.
Result<> Journal::keep_as_spare(std::uint64_t file) {
    const auto kept = segments_.keep(file);
    if (!kept) return kept.error();
    if (!*kept) standing_.leftovers.push_back(name_of(FileKind::log, file));
    return Done{};
}

Result<> Journal::clear_up() {
    for (const std::string& name : standing_.leftovers) {
        if (auto removed = folder_.remove(name); !removed) return removed;
    }
    standing_.leftovers.clear();
    return folder_.sync();
}

Result<> Journal::stop() {
    if (auto synced = sync(); !synced) return synced;
    if (auto added = add(Block::Kind::stop, {}); !added) return added;
    return sync();
}

}  // namespace quorate::storage
