// The manifest holds the facts about a data directory that must survive the loss of its log's end
// (docs/internals/disk_format.md, The manifest).
//
// The file has two slots, which updates overwrite in turn. An update therefore needs one sync and
// no free space, and a power loss leaves the previous slot valid.
#pragma once

#include <optional>

#include "base/start.h"
#include "io/log_store.h"
#include "storage/folder.h"

namespace quorate::storage {

struct Manifest {
    MemberId owner;              ///< the directory's id
    std::uint64_t sequence = 0;  ///< counts the writes; 0 if the directory has no manifest
    /// The number of a log block that is known to be synced. A log that ends before it is damaged.
    std::uint64_t last_block = 0;
    raft::TermHistory::Span committed = {};  ///< a committed entry: its term, index and token
    IncarnationId incarnation = {};
    base::Lineage lineage = {};
    std::optional<io::Refusal> refusal = {};
};

/// Reads the file's two slots and returns the newer valid one, or an error if neither is valid.
/// Returns an empty Manifest if the file is missing or its directory id is not `owner`. These two
/// cases are not errors, because older versions of Quorate neither create nor update the file.
Result<Manifest> read_manifest(Folder& folder, MemberId owner);
/// Replaces the file atomically, with `manifest` in both slots.
Result<> create_manifest(Folder& folder, Manifest& manifest);
/// Overwrites and syncs the older slot. This process must have called create_manifest().
Result<> update_manifest(Folder& folder, Manifest& manifest);

}  // namespace quorate::storage
