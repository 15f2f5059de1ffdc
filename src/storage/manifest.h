// The manifest is a file that records, among other facts, how far the log is known to be synced. It
// is separate from the log, so that recovery can detect that the log's tail is missing
// (src/storage/README.md, The manifest).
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
    MemberId owner;  ///< the data directory's id, as in its metadata file
    /// The number of times that the manifest has been written, or 0 if there is no manifest.
    std::uint64_t sequence = 0;
    /// The number of a log block that is known to be synced. If the log does not reach this block,
    /// the log is damaged.
    std::uint64_t last_block = 0;
    /// The last entry that was known to be committed when `last_block` was recorded:
    /// - `first` is the entry's index.
    /// - `term` is the entry's term. A term of 0 means that no committed entry is known.
    /// - `token` identifies the process that was leader in that term (base::Start::token).
    raft::TermHistory::Span committed = {};
    IncarnationId incarnation = {};
    base::Lineage lineage = {};
    std::optional<io::Refusal> refusal = {};
};

/// Reads the file's two slots and returns the newer valid one, or an error if neither is valid.
///
/// Returns an empty Manifest if the file is missing, or if it names a directory id other than
/// `owner`. Neither case is an error, because older versions of Quorate ignore the manifest: they
/// do not create it, and do not update it when they give the directory a new id.
Result<Manifest> read_manifest(Folder& folder, MemberId owner);
/// Replaces the file atomically, with `manifest` in both slots.
Result<> create_manifest(Folder& folder, Manifest& manifest);
/// Overwrites and syncs the older slot. This process must have called create_manifest() first, so
/// that the other slot is valid on disk in case a power loss tears this write.
Result<> update_manifest(Folder& folder, Manifest& manifest);

}  // namespace quorate::storage
