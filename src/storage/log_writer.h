// Writes a member's log and snapshots to disk. Log records are appended as they arrive. A snapshot
// for compaction is written in chunks, between log writes.
//
//   for (auto& write : pending) writer.add(write);
//   writer.sync();  // one fsync for the whole batch
//   if (writer.needs_preallocation()) writer.preallocate();
//   if (writer.has_state()) writer.write_piece();  // the next chunk of a snapshot
//   if (idle) writer.mark();
//
// Calls block, and return unusable_data on failure. After a failed log write, the writer must not
// be used again (journal.h). Not thread-safe.
#pragma once

#include "storage/journal.h"

namespace quorate::storage {

class LogWriter {
public:
    /// A callback that clears a damaged or copied data directory (MemberOptions::auto_repair). It
    /// moves the member's files into a subdirectory, gives the data directory a new id, and returns
    /// that id.
    using SetAside = std::function<Result<MemberId>()>;

    /// The writer calls `set_aside` when a write asks it to start over with an empty log
    /// (io::LogStore::Write::sets_aside). The callback may be omitted if no write will ask for
    /// that.
    LogWriter(Folder& folder, MemberId owner, std::uint64_t seed, LogState log_state,
              const JournalLimits& limits = {}, SetAside set_aside = {})
        : folder_(folder),
          limits_(limits),
          set_aside_(std::move(set_aside)),
          journal_(std::make_unique<Journal>(folder, owner, seed, std::move(log_state), limits)) {}

    Result<> begin() { return journal_->begin(); }
    Result<> add(const io::LogStore::Write& write);
    /// Writes buffered records to the page cache, without an fsync.
    Result<> write() { return journal_->write(); }
    Result<> sync() { return journal_->sync(); }
    /// Appends a sync marker if one is needed; see Journal::mark().
    Result<> mark() { return journal_->mark(); }
    bool is_marked() const { return journal_->is_marked(); }
    /// Queues a snapshot for write_piece(), replacing any queued snapshot that has not been
    /// started. A snapshot that is already being written is finished first.
    void compact(std::shared_ptr<const raft::Snapshot> state) { next_state_ = std::move(state); }
    /// Writes the age file, unless the directory is frozen. A failure is harmless, and ignored.
    void store_age(const io::Age& age);
    bool has_state() const { return next_state_ || writer_; }
    Result<> write_piece();
    bool needs_preallocation() const { return journal_->needs_preallocation(); }
    Result<> preallocate();
    void skip_preallocation() { journal_->skip_preallocation(); }
    /// Returns true while a snapshot chunk or the age is written, or a segment preallocated. If
    /// space or descriptors run out, the caller can abandon such background work instead of
    /// delaying the log.
    bool works_ahead() const { return works_ahead_; }
    /// Abandons the snapshot being written and removes its file. A later compaction will supply a
    /// new snapshot.
    void drop_state();
    /// Returns an error if files that a restart needs were deleted or replaced. A renamed directory
    /// passes, although a restart with the original path then finds no data.
    Result<> check_files();
    Result<> stop() { return journal_->stop(); }
    std::uint64_t run() const { return journal_->run(); }
    const base::Lineage& lineage() const { return journal_->log_state().manifest.lineage; }
    bool rebooted() const { return journal_->rebooted(); }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    Result<> take(const Base& received);
    Result<> start_empty_log();

    Folder& folder_;
    const JournalLimits limits_;
    const SetAside set_aside_;
    std::unique_ptr<Journal> journal_;
    std::shared_ptr<const raft::Snapshot> next_state_;
    std::optional<StateWriter> writer_;
    bool works_ahead_ = false;
    bool has_current_format_ = false;
};

}  // namespace quorate::storage
