#include "storage/backup.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "storage/log_reading.h"
#include "storage/metadata_file.h"
#include "storage/misplaced_data.h"
#include "storage/write_progress.h"
#include "support/milliseconds.h"

namespace quorate::storage {

namespace {

/// Passes the pieces of a snapshot to a BackupWriter.
class StateCopier final : public raft::StateReader {
public:
    explicit StateCopier(BackupWriter& writer) : writer_(writer) {}
    bool add(std::string_view piece) override {
        writer_.add_state(piece);
        return !writer_.failure();
    }
    std::optional<raft::State> finish(const raft::Snapshot&) override {
        writer_.end_state();
        return raft::State();
    }

private:
    BackupWriter& writer_;
};

/// One attempt at a backup. A first pass over the log fixes its end, and finds the entries that
/// were discarded later. A second pass copies the others.
class BackupAttempt {
public:
    BackupAttempt(Folder& folder, const Metadata& metadata, BackupWriter& writer)
        : folder_(folder), metadata_(metadata), writer_(writer) {}

    Result<> run() {
        if (auto read = read_outline(); !read) return read;
        // The member recycles a segment only after it has written a snapshot that covers it. Each
        // retry therefore needs fewer entries and finally none, however slow the output is.
        SavedState state = choose_snapshot();
        while (true) {
            auto copied = copy(state);
            if (copied || writer_.failure()) return copied;
            const SavedState newer = choose_snapshot();
            if (newer.file <= state.file) return copied;
            state = newer;
        }
    }

private:
    Result<> read_outline() {
        LogReading log(folder_, metadata_.owner);
        auto discards = log.outline();
        if (!discards) return discards.error();
        discards_ = std::move(*discards);
        log_ = std::move(log.found().log_state);
        if (log_.end.state.file == 0)
            return Error{ErrorCode::unusable_data, "its member has not joined a group yet"};
        // If the last segment was recycled while it was being read, its overwritten blocks looked
        // like the end of the log. The member renames a segment before it overwrites it.
        const std::string last = name_of(FileKind::log, log_.files.back().number);
        if (const auto still_there = folder_.open(last); !still_there) return still_there.error();
        return Done{};
    }

    /// Returns the newest snapshot if the outlined log can continue it, and otherwise the snapshot
    /// that this log names. A snapshot of the log's current term qualifies, because one leader
    /// wrote both its last entry and the entries of that term. copy_segment() rejects any others.
    SavedState choose_snapshot() const {
        const SavedState& named = log_.end.state;
        const auto names = folder_.names();
        if (!names) return named;
        const std::vector<std::uint64_t> numbers = numbers_in(*names, FileKind::state);
        if (numbers.empty() || numbers.back() <= named.file) return named;
        const auto newest = read_state_header(folder_, metadata_.owner, numbers.back());
        if (!newest || newest->index <= named.index || newest->term != log_.end.hard_state.term)
            return named;
        return *newest;
    }

    Result<> copy(const SavedState& state) {
        const LogEnd& end = log_.end;
        const Predecessor source{end.self, std::max(end.last, state.index),
                                 std::max(end.hard_state.term, state.term)};
        writer_.begin(
            {metadata_.group, source, state.index, state.term, log_.manifest.refusal.has_value()});
        // The member deletes snapshots but never overwrites them, so an open one stays readable.
        const auto read = read_state(folder_, metadata_.owner, state.file,
                                     [this] { return std::make_shared<StateCopier>(writer_); });
        if (!read) return read.error();
        copied_index_ = state.index;
        copied_term_ = state.term;
        std::size_t first = log_.files.size();
        while (first > 0 && log_.files[first - 1].last > state.index) --first;
        for (std::size_t place = first; place < log_.files.size(); ++place) {
            if (auto copied = copy_segment(place); !copied) return copied;
        }
        if (copied_index_ == source.last) return Done{};
        return Error{ErrorCode::unusable_data,
                     "the log lacks entry " + std::to_string(copied_index_ + 1)};
    }

    Result<> copy_segment(std::size_t place) {
        const std::uint64_t number = log_.files[place].number;
        auto segment = BlockReader::open(folder_, metadata_.owner, number);
        if (!segment) return segment.error();
        while (segment->number() < log_.end_of_file(place)) {
            const std::uint64_t at = segment->offset();
            const auto block = segment->next();
            if (!block) return damage_at(number, at, "the block is missing or corrupt");
            if (!copy_block(*segment, *block))
                return damage_at(number, at, "the block does not continue the snapshot");
            if (const auto& failure = writer_.failure()) return *failure;
        }
        return Done{};
    }

    /// Copies the entries of `block` that belong in the backup. Returns false if they do not follow
    /// the copied ones.
    bool copy_block(BlockReader& segment, const Block& block) {
        const auto later =
            std::ranges::upper_bound(discards_, block.number, {}, &LogReading::Discard::block);
        const raft::Index last_kept = later == discards_.end() ? log_.end.last : later->last_kept;
        return segment.follow(block, [&](const raft::Entry& entry) {
            if (entry.index <= copied_index_ || entry.index > last_kept) return true;
            if (entry.index != copied_index_ + 1 || entry.term < copied_term_) return false;
            writer_.add(entry);
            copied_index_ = entry.index;
            copied_term_ = entry.term;
            return true;
        });
    }

    Folder& folder_;
    const Metadata& metadata_;
    BackupWriter& writer_;
    LogState log_;
    std::vector<LogReading::Discard> discards_;
    raft::Index copied_index_ = 0;  ///< the last entry that the backup covers so far
    raft::Term copied_term_ = 0;
};

Result<> attempt_backup(Folder& folder, const std::string& path, BackupWriter& writer) {
    const auto metadata = read_metadata(folder, path);
    if (!metadata) return metadata.error();
    const std::optional<Metadata>& found = *metadata;
    if (!found) return unusable_directory(path, "it contains no member data");
    const auto copied = BackupAttempt(folder, *found, writer).run();
    if (!copied) return unusable_directory(path, copied.error().message);
    return Done{};
}

/// Waits for the member's writes like await_writes(). Returns true if the member has also confirmed
/// that they include every entry that its group had committed before this call (write_progress.h).
Result<bool> await_confirmation(const RealFolder& folder, const std::string& path) {
    // This outlasts an ordinary election.
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
    const io::Descriptor request = folder.request_confirmation();
    const auto start = folder.read_progress();
    if (!start) return false;
    if (auto written = await_writes(folder, path, std::chrono::seconds(10)); !written)
        return written.error();
    while (const auto confirmed = folder.read_confirmation()) {
        if (*confirmed > *start) return true;
        if (std::chrono::steady_clock::now() >= deadline) break;
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return false;
}

}  // namespace

Result<> await_writes(const RealFolder& folder, const std::string& path, base::Nanos timeout) {
    const auto start = folder.read_progress();
    if (!start) return Done{};
    if (*start == 0) {
        // There is nothing to wait on, but a healthy disk needs far less time than this.
        std::this_thread::sleep_for(std::chrono::milliseconds(250));
        return Done{};
    }
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    while (std::chrono::steady_clock::now() < deadline) {
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
        // A lower value comes from a new process, so the member has ended.
        const auto progress = folder.read_progress();
        if (!progress || *progress < *start || *progress >= end_of_next_round(*start))
            return Done{};
    }
    return unusable_directory(
        path, "its member has not confirmed its latest writes within " + support::in_ms(timeout) +
                  ", so it is paused, or its disk is stalled or full: back up another member");
}

Result<> copy_to_backup(Folder& folder, const std::string& path, BackupWriter& writer) {
    // To a reader, concurrent changes can look like damage. But they affect another file or offset
    // each time, whereas real damage gives the same error again.
    constexpr int max_attempts = 100;
    constexpr int max_repeats = 2;
    std::string last_error;
    int repeats = 0;
    for (int attempt = 0; attempt < max_attempts; ++attempt) {
        auto copied = attempt_backup(folder, path, writer);
        if (const auto& failure = writer.failure()) return *failure;
        if (copied) return copied;
        repeats = copied.error().message == last_error ? repeats + 1 : 0;
        if (repeats == max_repeats) return copied;
        if (repeats > 0) std::this_thread::sleep_for(std::chrono::milliseconds(50));
        last_error = copied.error().message;
    }
    return unusable_directory(path,
                              "its member replaced the files faster than they could be read, " +
                                  std::to_string(max_attempts) +
                                  " times: retry with a higher priority, or under less load");
}

}  // namespace quorate::storage

namespace quorate {

Result<BackupInfo> back_up_data(const std::string& path, const std::string& file) {
    // Open the output first, so that a named pipe's reader does not wait for ever after a failure.
    const auto writer =
        storage::BackupWriter::create(file, std::chrono::system_clock::now().time_since_epoch());
    if (!writer) return writer.error();
    if (auto checked = storage::check_is_not_beside_data(path); !checked) return checked.error();
    if (auto checked = storage::check_is_only_candidate(path); !checked) return checked.error();
    const auto opened = storage::RealFolder::open_read_only(path);
    if (!opened) return opened.error();
    storage::RealFolder& folder = **opened;
    const auto confirmed = storage::await_confirmation(folder, path);
    if (!confirmed) return confirmed.error();
    if (*confirmed) (*writer)->set_current();
    const auto copied = storage::copy_to_backup(folder, path, **writer);
    if (const auto& obstacle = folder.obstacle()) return *obstacle;
    if (!copied) return copied.error();
    return (*writer)->finish();
}

Result<BackupInfo> inspect_backup(const std::string& file) {
    auto backup = storage::read_backup(file);
    if (!backup) return backup.error();
    return std::move(backup->info);
}

}  // namespace quorate
