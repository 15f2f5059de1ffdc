// Writes and reads backup files (src/storage/README.md#backup-files). Both directions
// stream, so neither holds the log in memory.
//
//   auto writer = BackupWriter::create(file);
//   writer->begin(description);
//   writer->add_state(piece); …  writer->end_state();
//   writer->add(entry); …
//   auto info = writer->finish();     // only now does `file` exist
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "consensus/state_machine.h"
#include "quorate/data_directory.h"
#include "storage/backup_io.h"
#include "storage/refounding.h"

namespace quorate::storage {

/// The newest format. Formats 2 and 3 differ from format 1 only in this number. They are written
/// only for data of protocol levels 8 and 9, which earlier releases would misread.
inline constexpr std::uint64_t backup_version = 3;

/// The first record of a backup file.
struct BackupDescription {
    std::string group;
    Predecessor source;
    raft::Index state_index = 0;  ///< the last entry that the snapshot covers
    raft::Term state_term = 0;
    /// True if the directory is known to be outdated (io::Refusal). It only affects `may_lag`.
    bool is_refused = false;
};

/// Writes a backup to a temporary file, which disappears unless finish() succeeds. After a failed
/// write, later writes do nothing, and failure() and finish() return the error.
class BackupWriter {
public:
    /// Fails like BackupOutput::open(). `taken_at` is the wall-clock time.
    static Result<std::unique_ptr<BackupWriter>> create(const std::string& path,
                                                        base::Nanos taken_at);

    /// Clears BackupInfo::may_lag, which is otherwise clear only for a group of one. Call it before
    /// begin().
    void set_current() { is_current_ = true; }
    /// Discards everything written so far, and starts the file.
    void begin(const BackupDescription& description);
    /// Appends the next piece of the snapshot, which must not be empty.
    void add_state(std::string_view piece) { add_record(piece); }
    void end_state() { add_record({}); }
    void add(const raft::Entry& entry);
    const std::optional<Error>& failure() const { return failure_; }
    /// Reads the file back, and publishes it. Fails if the backup could not be
    /// restored, or if the name has been taken meanwhile.
    Result<BackupInfo> finish();

private:
    BackupWriter(std::unique_ptr<BackupOutput> output, base::Nanos taken_at)
        : output_(std::move(output)), taken_at_(static_cast<std::uint64_t>(taken_at.count())) {}
    void write_description();
    void add_record(std::string_view content);
    void append(std::string_view bytes);

    const std::unique_ptr<BackupOutput> output_;
    const std::uint64_t taken_at_;
    BackupDescription description_;
    bool is_current_ = false;
    std::uint64_t version_ = 1;
    std::uint64_t end_ = 0;
    std::string entries_;  ///< the entries that are not yet in a record
    std::optional<Error> failure_;
};

struct Backup {
    BackupInfo info;
    Predecessor source;
    consensus::StateMachine machine;  ///< after the last entry
};
/// Reads and verifies the backup at `path` (open_backup_input()).
Result<Backup> read_backup(const std::string& path);

}  // namespace quorate::storage
