// A member's write-ahead log: a sequence of segment files made of blocks (blocks.h). A full segment
// is synced before the next segment starts. Each segment begins with a summary of all earlier
// segments (LogEnd), so that old segments can be released and recycled (segment_pool.h).
//
//   journal.add(entry);
//   journal.write();      // in the page cache: survives a process crash
//   journal.sync();       // on disk: survives a power loss
//
// After an error the contents of the disk are unknown, and the Journal must not be used again. The
// exception is a preallocate() that ran out of space or descriptors: the caller can then call
// skip_preallocation() and continue. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "storage/log_end.h"
#include "storage/manifest.h"
#include "storage/records.h"
#include "storage/segment_pool.h"
#include "storage/state_file.h"

namespace quorate::storage {

/// The files in the data directory and the state at the end of the log.
struct LogState {
    struct LogFile {
        std::uint64_t number = 0;
        std::uint64_t first_block = 0;
        raft::Index last = 0;  ///< the log's last index at the end of this segment
        std::uint64_t bytes = 0;
    };
    std::deque<LogFile> files;
    /// Snapshots older than the latest, kept for replays (earlier.h); oldest first.
    std::deque<SavedState> earlier;
    std::vector<std::string> spares;     ///< names of the segment files that can be reused
    std::vector<std::string> leftovers;  ///< names of the files to remove
    LogEnd end;
    std::uint64_t last_block = 0;
    std::uint64_t next_file = 1;  ///< next file number, shared by segments and snapshots
    Manifest manifest = {};
    /// The log's term history. It covers at least the last applied entry and all later ones.
    raft::TermHistory terms = {};
    /// True if the directory must not be modified, because it is damaged or has been marked as
    /// unusable (io::Refusal).
    bool is_frozen = false;

    /// Returns the number of the first block after the segment at position `place` in `files`.
    std::uint64_t end_of_file(std::size_t place) const {
        return place + 1 < files.size() ? files[place + 1].first_block : last_block + 1;
    }
};

struct JournalLimits {
    std::size_t file_bytes = 16 << 20;
    /// The chunk size of snapshot files. Log writes can proceed between two chunks.
    std::uint32_t state_piece_bytes = StateWriter::usual_piece;
    /// The number of most recent entries that should stay on disk, even after compaction, for
    /// MemberOptions::replay_from. A snapshot that precedes them is kept too. The two byte limits
    /// below take precedence.
    raft::Index entries_for_replays = 0;
    /// The maximum total size of the segments that are kept only for replays. A replay loads all of
    /// them into memory at once (earlier.h).
    std::uint64_t log_bytes_for_replays = 512 << 20;
    /// The maximum total size of the older snapshots that are kept for replays.
    std::uint64_t earlier_states_bytes = 64 << 20;
    /// How long the disk thread must be idle after an fsync before it writes a sync marker
    /// (Journal::mark()).
    base::Nanos mark_after = std::chrono::milliseconds(10);
    /// The interval at which the disk thread calls LogWriter::check_files(); 0 for never.
    base::Nanos check_every = {};
};

class Journal {
public:
    /// `seed` generates the checksum salts of new files, and must differ on every start.
    Journal(Folder& folder, MemberId owner, std::uint64_t seed, LogState log_state,
            const JournalLimits& limits = {});

    /// Opens the log for appending, and records this start of the member. If LogState::is_frozen is
    /// set, neither begin() nor stop() writes anything.
    ///
    /// Also makes the recovered blocks durable, since some may exist only in the page cache. To do
    /// so, it replaces the newest segment with a synced copy. Syncing the original is not enough:
    /// if an fsync failed before the restart, the kernel will not retry writing those pages.
    Result<> begin();

    Result<> add(const raft::HardState& state);
    Result<> add(const Truncation& truncation);
    Result<> add(const raft::Entry& entry);
    Result<> add(const Identity& identity);
    Result<> add(const Applied& applied);
    Result<> add(const Acted& acted);
    /// Records a snapshot as the new start of the log. If `received` is true, the snapshot replaces
    /// the whole log (see Base); otherwise it makes only the entries up to its index obsolete.
    Result<> add(const SavedState& state, bool received);
    /// Replaces the term history. Call it after a snapshot has replaced the log.
    void set_terms(raft::TermHistory terms) { log_state_.terms = std::move(terms); }
    /// Each overload durably stores its argument in the manifest.
    Result<> record(IncarnationId incarnation);
    Result<> record(const io::Refusal& refusal);
    Result<> write();
    Result<> sync();
    /// Appends a sync marker: an empty block that records which blocks have been synced. If one of
    /// those blocks later turns out unreadable, recovery reports damage instead of discarding it as
    /// a torn write. Does nothing if the log already records the last fsync. The marker itself is
    /// not synced, so it is cheap.
    Result<> mark();
    bool is_marked() const { return recorded_synced_ == synced_; }
    /// Returns true if preallocation of the next segment is behind schedule. Any part that is not
    /// preallocated delays the write that starts the segment.
    bool needs_preallocation() const { return segments_.needs_preallocation(room_wanted()); }
    Result<> preallocate() { return segments_.preallocate(room_wanted()); }
    /// Abandons the preallocation of the next segment, after disk space or descriptors ran out.
    /// That segment is then created when it is needed.
    void skip_preallocation() { segments_.skip_preallocation(); }
    /// Removes or recycles the segments and older snapshots that the latest snapshot has made
    /// obsolete, except those that JournalLimits keeps for replays. Does nothing while any block is
    /// unsynced.
    Result<> forget();
    /// Syncs the log, then appends and syncs a stop block. Recovery then treats any unreadable
    /// earlier block as damage rather than a torn write.
    Result<> stop();
    /// Returns an error if another process has deleted a segment or snapshot that a restart needs,
    /// or has replaced or overwritten the newest segment. Writes to the open segment would still
    /// succeed then. Files that are kept only for replays do not count.
    Result<> check_files();

    std::uint64_t run() const { return log_state_.end.run; }
    /// Returns true if the machine has rebooted since the last executed timed action or, if there
    /// was none, since the previous run; see LogEnd::is_before(). Valid after begin().
    bool rebooted() const { return rebooted_; }
    /// Allocates the file number and checksum key for a new segment or snapshot file.
    FileKey next_key() { return {owner_, log_state_.next_file++, random_.next()}; }
    const LogState& log_state() const { return log_state_; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    Result<> add(Block::Kind kind, std::string_view content);
    Result<> begin_segment_with(Block::Kind kind, std::string_view content);
    Result<> begin_log();
    Manifest& manifest_of_synced_log();
    void close_entries();
    Result<> begin_file(const std::string& blocks, std::uint64_t first_block);
    /// Writes `blocks` at the end of the newest segment. May append zero padding to the argument.
    Result<> append(std::string& blocks);
    std::uint64_t room_wanted() const;
    Result<std::string> copy_of(const LogState::LogFile& file, const FileKey& key) const;
    Result<> keep_as_spare(std::uint64_t file);
    Result<> release_earlier_states();
    std::uint64_t log_bytes_from(raft::Index index) const;
    Result<> clear_up();

    Folder& folder_;
    const MemberId owner_;
    const JournalLimits limits_;
    base::Random random_;
    LogState log_state_;
    SegmentPool segments_;
    bool rebooted_ = false;
    FileKey key_;  ///< checksum key of the newest segment
    std::unique_ptr<File> file_;
    std::uint64_t written_ = 0;  ///< bytes written to the newest segment
    /// The position and the first word of a write to the newest segment.
    struct Sample {
        std::uint64_t offset = 0;
        std::uint64_t first_word = 0;
    };
    static constexpr std::size_t max_samples = 16;
    /// The writes that check_files() reads back: the last one before its previous call, the first
    /// ones since, and the latest.
    std::vector<Sample> samples_;
    std::string waiting_;  ///< buffered blocks that are not yet written
    /// Offset in waiting_ of the unfinished entries block, if any.
    std::optional<std::size_t> entries_at_;
    std::uint64_t synced_ = 0;           ///< number of the last synced block
    std::uint64_t recorded_synced_ = 0;  ///< the latest value of synced_ recorded in the log
};

}  // namespace quorate::storage
