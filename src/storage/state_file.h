// Reads and writes snapshot files. A snapshot is written in chunks, so that log writes can proceed
// in between.
//
//   StateWriter writer(folder, key, snapshot);
//   while (!*writer.write_next_piece()) write_what_waits();
//   journal.add(writer.saved(), false);          // the log now starts after the snapshot
#pragma once

#include <memory>
#include <optional>

#include "raft/types.h"
#include "storage/blocks.h"
#include "storage/folder.h"

namespace quorate::storage {

/// Identifies a snapshot on disk: its file number (0 if there is no snapshot), and the index and
/// term of the last entry that it covers.
struct SavedState {
    std::uint64_t file = 0;
    raft::Index index = 0;
    raft::Term term = 0;
    bool operator==(const SavedState&) const = default;
};

class StateWriter {
public:
    static constexpr std::uint32_t usual_piece = 1 << 20;  ///< default chunk size in bytes

    StateWriter(Folder& folder, FileKey key, std::shared_ptr<const raft::Snapshot> snapshot,
                std::uint32_t piece_bytes = usual_piece);

    /// Writes and syncs the next chunk. Returns true once the snapshot is complete and durable
    /// under its final name.
    Result<bool> write_next_piece();
    /// Removes the temporary file of an incomplete snapshot.
    void remove();
    SavedState saved() const { return {key_.number, snapshot_->index, snapshot_->term}; }

private:
    Result<> begin();

    Folder& folder_;
    const FileKey key_;
    const std::shared_ptr<const raft::Snapshot> snapshot_;
    const std::uint32_t piece_bytes_;
    std::unique_ptr<File> file_;
    std::uint64_t end_ = 0;    ///< bytes written to the file
    std::size_t written_ = 0;  ///< bytes of the snapshot's state written so far
};

/// Reads only the header of snapshot number `file`. Returns nullopt if it is unreadable.
std::optional<SavedState> read_state_header(Folder& folder, MemberId owner, std::uint64_t file);
/// Reads snapshot number `file`. `read` creates the decoder; if it is null, the state is kept as
/// raw bytes. Returns unusable_data if the file is unreadable or damaged.
Result<std::shared_ptr<const raft::Snapshot>> read_state(Folder& folder, MemberId owner,
                                                         std::uint64_t file,
                                                         const raft::MakeStateReader& read);

}  // namespace quorate::storage
