// Detects a path that is one level above or below a member's data directory. The mistake is common,
// because a Coordinator, `quorate serve` and tooz each append a subdirectory to the configured
// path.
//
// All functions only read, and ignore directories that they cannot list. They return unusable_data
// with a message that names the other path.
#pragma once

#include <string>

#include "quorate/result.h"

namespace quorate::storage {

/// Fails if a member of `group` would start without data in `path`, although the parent or a
/// subdirectory holds that group's data and no other member uses it.
Result<> check_no_data_beside(const std::string& path, const std::string& group);

/// Fails if `path` holds no member's files, but its parent or a subdirectory does.
Result<> check_is_not_beside_data(const std::string& path);

/// Fails if no member uses `path`, and the subdirectory that a program would append holds data of
/// the same group. One of the two is then obsolete.
Result<> check_is_only_candidate(const std::string& path);

/// Fails if the subdirectories of `path` show that the data of `group` belongs in one of them.
Result<> check_restore_target(const std::string& path, const std::string& group);

}  // namespace quorate::storage
