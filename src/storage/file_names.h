// Defines the names of the member's files in a data directory (docs/internals/disk_format.md).
// Apart from the lock file and the subdirectories that repair and recovery create, files with any
// other name are never read, moved or removed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::storage {

inline constexpr const char* lock_name = "lock";
inline constexpr const char* metadata_name = "member";           ///< the metadata file
inline constexpr const char* manifest_name = "member-manifest";  ///< see manifest.h
/// The name of the marker file that `quorate repair` leaves. While it exists and the member has no
/// data, the member may join a group but not found one.
inline constexpr const char* only_joins = "joins";
inline constexpr const char* age_name = "member-age";             ///< see side_files.h
inline constexpr const char* data_holders_name = "data-holders";  ///< see side_files.h

/// The temporary name of a new segment file while it is being filled with zeros.
inline constexpr const char* unfinished_log = "new-log";

/// Returns the temporary name under which the file `name` is written until it is complete.
std::string unfinished_name(const std::string& name);
/// Returns the name of a spare, which is a segment file that is ready for reuse. `file` is its
/// former segment number, or 0 for a preallocated file that has never been used.
std::string spare_name(std::uint64_t file);

/// Returns true if `name` is a segment or a snapshot file.
bool is_data_file(const std::string& name);
/// Returns true if `name` is a spare segment, which is kept for reuse.
bool is_spare(const std::string& name);
/// Returns true if `name` is an incomplete temporary file. The next start removes such files.
bool is_unfinished(const std::string& name);
/// Returns true if `name` is any of the member's files other than the lock file.
bool is_member_file(const std::string& name);

/// Returns true if `name` consists of `prefix` followed by one or more digits.
bool is_numbered(std::string_view name, std::string_view prefix);
bool is_among(std::string_view name, const std::vector<std::string>& names);

}  // namespace quorate::storage
