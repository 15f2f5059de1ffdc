// Verifies each segment and snapshot file separately and summarizes its contents, for
// inspect_data().
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "raft/types.h"
#include "storage/folder.h"

namespace quorate::storage {

struct CheckedFile {
    std::string name;
    /// Lowest entry index in a segment; 0 for a snapshot or a segment without entries.
    raft::Index first = 0;
    raft::Index last = 0;  ///< index of the last entry that the file contains or covers
    raft::Term term = 0;   ///< term of the entry at `last`
    std::optional<Error> damage = {};
};

/// Reads every segment and snapshot file. Returns the segments first, then the snapshots, each
/// ordered by file number.
std::vector<CheckedFile> check_files(Folder& folder, MemberId owner);

}  // namespace quorate::storage
