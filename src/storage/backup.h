// Copies a data directory into a backup file, while its member may append, compact and recycle
// segments. The copy only reads the directory, and never blocks the member.
#pragma once

#include <string>

#include "storage/backup_file.h"
#include "storage/real_folder.h"

namespace quorate::storage {

/// Waits until the member that uses `folder` has written everything that it has applied so far
/// (write_progress.h), or has ended. Fails after `timeout`. Only pauses briefly if the lock's
/// holder does not report its progress.
Result<> await_writes(const RealFolder& folder, const std::string& path, base::Nanos timeout);

/// Copies a snapshot and the entries after it to `writer`. They cover at least every committed
/// entry that the directory held when the call began. Fails if the directory is damaged or has no
/// data, or if `writer` fails. `path` is used in error messages.
Result<> copy_to_backup(Folder& folder, const std::string& path, BackupWriter& writer);

}  // namespace quorate::storage
