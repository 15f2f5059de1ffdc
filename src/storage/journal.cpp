#include "storage/journal.h"

#include <algorithm>

#include "storage/block_reader.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

namespace {

/// Encodes an `applied` block: the applied index, optionally followed by the count and ids of
/// `settled_actions`.
std::string content_of(const Applied& applied) {
    if (!applied.settled_actions) return pack(applied.up_to);
    std::string content = pack(applied.up_to, applied.settled_actions->size());
    for (const PollId& poll : *applied.settled_actions) content += pack(poll);
    return content;
}

}  // namespace

Journal::Journal(Folder& folder, MemberId owner, std::uint64_t seed, LogState log_state,
                 const JournalLimits& limits)
    : folder_(folder),
      owner_(owner),
      limits_(limits),
      random_(seed),
      log_state_(std::move(log_state)),
      segments_(folder, limits.file_bytes, std::exchange(log_state_.spares, {})) {}

Result<> Journal::begin() {
    key_ = next_key();
    // Give this process its run number and a random nonzero start token. After an automatic repair,
    // begin() runs a second time with the same run number, and keeps the existing token.
    base::Lineage& lineage = log_state_.manifest.lineage;
    if (++log_state_.end.run > lineage.run)
        lineage.add({run(), static_cast<std::uint32_t>(key_.salt) | 1});
    if (log_state_.is_frozen) return Done{};
    if (auto begun = begin_log(); !begun) return begun;
    return create_manifest(folder_, manifest_of_synced_log());
}

/// Updates the in-memory manifest with the last synced block and the last entry known to be
/// committed, and returns the manifest. The caller must have synced the whole log.
Manifest& Journal::manifest_of_synced_log() {
    const LogEnd& end = log_state_.end;
    Manifest& manifest = log_state_.manifest;
    manifest.owner = owner_;
    manifest.last_block = synced_;
    const raft::Index committed = std::min(std::max(end.applied, end.state.index), end.last);
    raft::TermHistory& terms = log_state_.terms;
    const raft::Term term = terms.term_at(committed).value_or(0);
    manifest.committed = {term, committed, terms.token_of(term)};
    std::erase_if(terms.spans, [term](const auto& span) { return span.term < term; });
    return manifest;
}

Result<> Journal::record(IncarnationId incarnation) {
    Manifest& manifest = log_state_.manifest;
    manifest.incarnation = incarnation;
    manifest.committed = {};
    return update_manifest(folder_, manifest);
}

Result<> Journal::record(const io::Refusal& refusal) {
    log_state_.manifest.refusal = refusal;
    return update_manifest(folder_, log_state_.manifest);
}

Result<> Journal::begin_log() {
    // A previous process may have been killed after it renamed a segment to a spare (a file kept
    // for reuse) but before it synced the directory. Make that rename durable before the spare is
    // overwritten.
    if (auto synced = folder_.sync(); !synced) return synced;
    rebooted_ = log_state_.end.is_before(folder_.boot());
    log_state_.end.boot = folder_.boot();
    if (log_state_.files.empty()) {
        std::string first;
        put_block(first, key_, {Block::Kind::beginning, 1, 0, log_state_.end.text()});
        log_state_.last_block = 1;
        if (auto begun = begin_file(first, 1); !begun) return begun;
        return clear_up();
    }
    const LogState::LogFile newest = log_state_.files.back();
    auto copy = copy_of(newest, key_);
    if (!copy) return copy.error();
    const std::string run = pack(log_state_.end.run, log_state_.end.boot);
    put_block(*copy, key_,
              {Block::Kind::run, ++log_state_.last_block, newest.first_block - 1, run});
    log_state_.files.pop_back();
    if (auto begun = begin_file(*copy, newest.first_block); !begun) return begun;
    if (auto kept = keep_as_spare(newest.number); !kept) return kept;
    return clear_up();
}

/// Returns the blocks of segment `file`, checksummed with the new `key`. Recovery has already read
/// these blocks, so this returns an error if one is now unreadable.
Result<std::string> Journal::copy_of(const LogState::LogFile& file, const FileKey& key) const {
    auto blocks = BlockReader::open(folder_, owner_, file.number);
    if (!blocks) return blocks.error();
    std::string copy;
    while (blocks->number() <= log_state_.last_block) {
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
    // Ask for one extra block header, so that a sync marker (see mark()) fits after the blocks.
    auto room = segments_.take(FileHeader::bytes + blocks.size() + Block::header_bytes);
    if (!room) return room.error();
    file_ = std::move(room->file);
    // The header records `blocks` as synced before they are. That is safe, because the segment gets
    // its final name only after the fsync.
    const FileHeader header{
        FileKind::log, key_, {first_block, file_->size(), log_state_.last_block}};
    std::string bytes = header.text() + blocks;
    written_ = 0;
    samples_.clear();
    if (auto written = append(bytes); !written) return written;
    auto named = sync_and_name(folder_, *file_, room->name, name_of(FileKind::log, key_.number));
    if (!named) return named;
    synced_ = recorded_synced_ = log_state_.last_block;
    log_state_.files.push_back({key_.number, first_block, log_state_.end.last, file_->size()});
    return Done{};
}

/// Returns how many bytes of the next segment should be preallocated by now. Preallocation starts
/// when the current segment is a quarter full, and advances twice as fast as the log.
std::uint64_t Journal::room_wanted() const {
    return 2 * (written_ - std::min(written_, std::uint64_t{limits_.file_bytes / 4}));
}

Result<> Journal::add(Block::Kind kind, std::string_view content) {
    close_entries();
    const Block block{kind, log_state_.last_block + 1, synced_, content};
    // Every block except a sync marker must leave space for a marker after it (see mark()).
    const std::size_t for_a_mark = kind == Block::Kind::mark ? 0 : Block::header_bytes;
    if (written_ + waiting_.size() + block.size() + for_a_mark > file_->size())
        return begin_segment_with(kind, content);
    put_block(waiting_, key_, block);
    recorded_synced_ = synced_;
    log_state_.last_block = block.number;
    return Done{};
}

/// Starts a new segment with the given block, and syncs it. If the block exceeds the normal segment
/// size, the new segment is made large enough to hold it.
Result<> Journal::begin_segment_with(Block::Kind kind, std::string_view content) {
    if (auto synced = sync(); !synced) return synced;
    key_ = next_key();
    const std::uint64_t first_block = log_state_.last_block + 1;
    const LogEnd& end = log_state_.end;
    std::string blocks;
    const auto put = [&](Block::Kind its_kind, std::string_view its_content) {
        put_block(blocks, key_, {its_kind, ++log_state_.last_block, synced_, its_content});
    };
    put(Block::Kind::beginning, end.text());
    if (end.settled_actions)
        put(Block::Kind::applied, content_of({end.applied, end.settled_actions}));
    put(kind, content);
    if (auto begun = begin_file(blocks, first_block); !begun) return begun;
    // Record the new segment's first block in the manifest. Otherwise recovery could not detect the
    // loss of that segment, because the remaining log would look complete.
    return update_manifest(folder_, manifest_of_synced_log());
}

Result<> Journal::add(const raft::HardState& state) {
    auto added = add(Block::Kind::hard_state, pack(state.term, state.voted_for));
    log_state_.end.hard_state = state;
    return added;
}

Result<> Journal::add(const Truncation& truncation) {
    auto added = add(Block::Kind::truncation, pack(truncation.from));
    log_state_.end.last = truncation.from - 1;
    std::erase_if(log_state_.terms.spans,
                  [&](const auto& span) { return span.first >= truncation.from; });
    log_state_.files.back().last = log_state_.end.last;
    return added;
}

/// Appends `entry` to the log. Consecutive entries share one block, which ends at the next write(),
/// at a record of another kind, or when the segment is full.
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
    log_state_.end.last = entry.index;
    log_state_.terms.extend({entry.term, entry.index, entry.token()});
    log_state_.files.back().last = entry.index;
    return added;
}

void Journal::close_entries() {
    if (!entries_at_) return;
    close_block(waiting_, *std::exchange(entries_at_, std::nullopt), key_,
                {Block::Kind::entries, ++log_state_.last_block, synced_, {}});
    recorded_synced_ = synced_;
}

Result<> Journal::add(const Identity& identity) {
    // Keep the new id in one segment with the hard state and snapshot that follow it. Starting a
    // segment in between would sync the id early, and a crash could then leave the new id paired
    // with the old snapshot (see LogReading::discard_torn_identity()).
    //
    // `needed` covers four blocks: the id (2 words), the hard state (3), the reference to the
    // snapshot (4) and a sync marker (0).
    constexpr std::size_t needed = 4 * Block::header_bytes + (2 + 3 + 4) * word;
    if (written_ + waiting_.size() + needed > file_->size()) {
        if (auto begun = begin_segment_with(Block::Kind::mark, {}); !begun) return begun;
    }
    auto added = add(Block::Kind::identity, pack(identity.self));
    log_state_.end.self = identity.self;
    return added;
}

Result<> Journal::add(const Applied& applied) {
    LogEnd& end = log_state_.end;
    if (applied.up_to <= end.applied && !applied.settled_actions) return Done{};
    const raft::Index up_to = std::max(applied.up_to, end.applied);
    auto added = add(Block::Kind::applied, content_of({up_to, applied.settled_actions}));
    end.applied = up_to;
    if (applied.settled_actions) end.settled_actions = applied.settled_actions;
    return added;
}

Result<> Journal::add(const Acted& acted) {
    auto added = add(Block::Kind::acted, pack(acted.at));
    log_state_.end.note_act(acted.at);
    return added;
}

Result<> Journal::add(const SavedState& state, bool received) {
    auto added = add(Block::Kind::base, pack(state.file, state.index, state.term, received));
    const SavedState before = std::exchange(log_state_.end.state, state);
    if (before.file != 0) log_state_.earlier.push_back(before);
    if (received) {
        for (const SavedState& each : std::exchange(log_state_.earlier, {})) {
            log_state_.leftovers.push_back(name_of(FileKind::state, each.file));
        }
        log_state_.end.applied = 0;
        log_state_.end.last = state.index;
        log_state_.files.back().last = state.index;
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

/// Writes `blocks`, padded with zeros to a page boundary or the end of the segment. Without the
/// padding, a write to part of a page in a recycled segment would make the kernel read the old page
/// from disk first, which would stall the log.
Result<> Journal::append(std::string& blocks) {
    constexpr std::uint64_t page = 4096;
    const std::uint64_t end = written_ + blocks.size();
    const std::uint64_t page_end = std::min((end + page - 1) / page * page, file_->size());
    blocks.resize(std::max(end, page_end) - written_);
    if (samples_.size() == max_samples) samples_.pop_back();
    samples_.push_back({written_, word_at(blocks, 0)});
    auto written = file_->write(written_, blocks);
    written_ = end;
    return written;
}

Result<> Journal::sync() {
    if (auto written = write(); !written) return written;
    if (synced_ == log_state_.last_block) return Done{};
    if (auto synced = file_->sync(); !synced) return synced;
    synced_ = log_state_.last_block;
    return Done{};
}

Result<> Journal::mark() {
    if (is_marked()) return Done{};
    if (auto added = add(Block::Kind::mark, {}); !added) return added;
    return write();
}

Result<> Journal::forget() {
    if (synced_ != log_state_.last_block) return Done{};
    if (auto chosen = release_earlier_states(); !chosen) return chosen;
    const std::size_t files = log_state_.files.size();
    const SavedState& oldest =
        log_state_.earlier.empty() ? log_state_.end.state : log_state_.earlier.front();
    while (log_state_.files.size() > 1 && log_state_.files.front().last <= oldest.index) {
        if (auto kept = keep_as_spare(log_state_.files.front().number); !kept) return kept;
        log_state_.files.pop_front();
    }
    if (files == log_state_.files.size() && log_state_.leftovers.empty()) return Done{};
    return clear_up();
}

/// Schedules the removal of older snapshots that no replay needs. Going back from the latest
/// snapshot, keeps snapshots until one precedes the last `entries_for_replays` entries. Stops
/// earlier if a byte limit of JournalLimits would be exceeded.
Result<> Journal::release_earlier_states() {
    std::deque<SavedState>& earlier = log_state_.earlier;
    const raft::Index last = log_state_.end.last;
    const raft::Index wanted = last - std::min(last, limits_.entries_for_replays);
    std::size_t staying = 0;
    std::uint64_t bytes = 0;
    raft::Index next = log_state_.end.state.index;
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
        log_state_.leftovers.push_back(name_of(FileKind::state, earlier.front().file));
    }
    return Done{};
}

/// Returns the total size of the segments that must be kept only to replay the entries after
/// `index`. Segments that are needed anyway do not count: the newest, and any that extend beyond
/// the latest snapshot.
std::uint64_t Journal::log_bytes_from(raft::Index index) const {
    std::uint64_t bytes = 0;
    bool wanted = false;
    for (const LogState::LogFile& file : log_state_.files) {
        if (file.last > log_state_.end.state.index || &file == &log_state_.files.back()) break;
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
    if (!*kept) log_state_.leftovers.push_back(name_of(FileKind::log, file));
    return Done{};
}

Result<> Journal::clear_up() {
    for (const std::string& name : log_state_.leftovers) {
        if (auto removed = folder_.remove(name); !removed) return removed;
    }
    log_state_.leftovers.clear();
    return folder_.sync();
}

Result<> Journal::check_files() {
    const std::deque<LogState::LogFile>& files = log_state_.files;
    const SavedState& state = log_state_.end.state;
    const std::string newest = name_of(FileKind::log, files.back().number);
    Result<> present = folder_.check_present(newest, file_.get());
    // Recovery reads back to the last segment that the snapshot covers
    // (LogReading::skip_covered()).
    for (auto file = files.rbegin() + 1;
         present && file != files.rend() && file->last > state.index; ++file)
        present = folder_.check_present(name_of(FileKind::log, file->number), nullptr);
    if (present && state.file != 0)
        present = folder_.check_present(name_of(FileKind::state, state.file), nullptr);
    if (!present) return present;

    // Copying a backup over the segment keeps its inode and size, but undoes the latest writes.
    std::string bytes(word, '\0');
    for (const Sample& sample : samples_) {
        if (file_->read(sample.offset, bytes.data(), word) &&
            word_at(bytes, 0) != sample.first_word)
            return Error{ErrorCode::unusable_data, newest + " was overwritten"};
    }
    samples_.erase(samples_.begin(), samples_.end() - 1);
    return Done{};
}

Result<> Journal::stop() {
    if (log_state_.is_frozen) return Done{};
    if (auto synced = sync(); !synced) return synced;
    if (auto updated = update_manifest(folder_, manifest_of_synced_log()); !updated) return updated;
    if (auto added = add(Block::Kind::stop, {}); !added) return added;
    return sync();
}

}  // namespace quorate::storage
