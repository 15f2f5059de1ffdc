// The invariants of src/storage. They hold after begin(), until a call returns an error.
#include "base/check.h"
#include "storage/log_writer.h"

namespace quorate::storage {

void Journal::check_invariants() const {
    const LogState& log = log_state_;
    QUORATE_CHECK(log.is_frozen == !file_, "Journal: a segment is open unless the log is frozen");
    if (log.is_frozen) return;
    QUORATE_CHECK(!log.files.empty() && log.files.back().number == key_.number &&
                      log.files.back().last == log.end.last,
                  "Journal: the open segment is the newest, and ends the log");
    QUORATE_CHECK(key_.number < log.next_file && log.end.state.file < log.next_file,
                  "Journal: the next file number is unused");
    QUORATE_CHECK(recorded_synced_ <= synced_ && log.manifest.last_block <= synced_ &&
                      synced_ <= log.last_block,
                  "Journal: the log and the manifest record only synced blocks as synced");
    QUORATE_CHECK(written_ + waiting_.size() <= file_->size(),
                  "Journal: the buffered blocks fit into the open segment");
    QUORATE_CHECK(!entries_at_ || *entries_at_ + Block::header_bytes < waiting_.size(),
                  "Journal: an unfinished block is buffered, and has an entry");
    QUORATE_CHECK(log.end.state.index <= log.end.last &&
                      (log.earlier.empty() || log.earlier.back().index <= log.end.state.index),
                  "Journal: the snapshots are in order, and none is ahead of the log");
}

void LogWriter::check_invariants() const {
    journal_->check_invariants();
    const LogState& log = journal_->log_state();
    QUORATE_CHECK(!has_state() || !log.is_frozen, "LogWriter: a frozen log gets no snapshot");
    QUORATE_CHECK(!next_state_ || next_state_->index >= log.end.state.index,
                  "LogWriter: the queued snapshot is no older than the stored one");
}

}  // namespace quorate::storage
