// Verifies each segment and snapshot file separately and summarizes its contents, for
// inspect_data().
#pragma once

#include <vector>

#include "quorate/data_directory.h"
#include "storage/folder.h"

namespace quorate::storage {

/// Reads every segment and snapshot file. Returns the segments first, then the snapshots, each
/// ordered by file number. Does not set KeptFile::bytes.
std::vector<KeptFile> check_files(Folder& folder, MemberId owner);

}  // namespace quorate::storage
