// The file `member` in a data directory: whose it is (docs/internals/disk_format.md).
#pragma once

#include <optional>
#include <string>

#include "quorate/id.h"
#include "storage/file_names.h"
#include "storage/folder.h"

namespace quorate::storage {

struct DataLabel {
    std::string group;  ///< empty: the member that starts next says it
    MemberId owner;     ///< the directory's id, with which all its files are marked
};

/// With the directory's path.
Error unusable_directory(const std::string& path, const std::string& why);

/// Directories with the files that are to replace the others: until all are written, and from when
/// the others are out of their way.
inline constexpr const char* beginning_name = "beginning";
inline constexpr const char* placing_name = "beginning-in-place";
/// Nothing: the directory is new. Errors: unusable_data.
Result<std::optional<DataLabel>> read_label(Folder& folder, const std::string& path);
Result<> write_label(Folder& folder, const DataLabel& label);

/// For people: where that file is damaged or missing, the other files say whose they are. Of which
/// group is not known then.
struct FoundLabel {
    DataLabel label;
    std::optional<Error> damage;
};
Result<FoundLabel> find_label(Folder& folder, const std::string& path);

/// Writes the file that says that this member founds no group: it was repaired, and others have its
/// data.
Result<> mark_as_joining(Folder& folder);

}  // namespace quorate::storage
