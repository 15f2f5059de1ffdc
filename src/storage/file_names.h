// Which files in a data directory are its member's (docs/internals/disk_format.md), by their names.
// All others are somebody else's: nobody reads, moves or removes them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::storage {

inline constexpr const char* label_name = "member";  ///< whose the directory is
/// The member was repaired, and founds no group.
inline constexpr const char* only_joins = "joins";

/// Of the log's next file, which has no number yet.
inline constexpr const char* unfinished_log = "new-log";

/// Until the file is whole, and gets its name.
std::string unfinished_name(const std::string& name);
/// `file`: the number that it had in the log; 0: none, it was made ahead.
std::string spare_name(std::uint64_t file);

/// One of the log that will be used again.
bool is_spare(const std::string& name);
/// One that has no other name yet, as it isn't whole: removed at the next start.
bool is_unfinished(const std::string& name);
/// Any of them, but for the lock.
bool is_members_own(const std::string& name);

/// Whether it is `prefix` and a number.
bool is_numbered(std::string_view name, std::string_view prefix);
bool is_among(std::string_view name, const std::vector<std::string>& names);

}  // namespace quorate::storage
