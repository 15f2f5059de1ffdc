// Moves a member's files aside (repair), replaces them with new files (recovery), or brings them
// back (undo). Other files in the data directory are not touched. A member never uses a partial
// result: if a crash leaves the files partly moved, no member can start in the directory until the
// operation is repeated.
//
//   const auto aside = set_aside(folder, path);
//   const auto aside = replace(folder, path, write_new_files);
//
// The functions return the location of the old files: one subdirectory, `path/set-aside-*` if there
// are several, or an empty string if there is none. They block until the changes are synced. On
// failure they roll back their changes and return unusable_data.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "storage/folder.h"

namespace quorate::storage {

Result<std::string> set_aside(Folder& folder, const std::string& path);
/// Like set_aside(), but for an automatic repair. It always uses `set-aside-0`, and first deletes
/// the files of the previous automatic repair, so that at most one old log takes up space.
Result<std::string> set_aside_automatically(Folder& folder, const std::string& path);

/// Replaces the member's files. `write` must create the new files in the staging directory whose
/// path it receives, and must write the metadata file last.
Result<std::string> replace(Folder& folder, const std::string& path,
                            const std::function<Result<>(const std::string& path)>& write);
/// Completes an interrupted replace(). Returns nullopt if there is none to complete, or if it was
/// interrupted before it moved any old file.
Result<std::optional<std::string>> finish_replacement(Folder& folder, const std::string& path);

/// Exchanges the member's files with those of the newest set-aside directory, or completes an
/// interrupted exchange. Returns the one subdirectory that holds the formerly present files. Fails
/// if no files are set aside, or if an interrupted repair or recovery must be completed first.
Result<std::string> bring_back(Folder& folder, const std::string& path);

}  // namespace quorate::storage
