// The part of `quorate inspect` that handles backup files.
#pragma once

#include <string>

namespace quorate::apps {

/// Verifies the backup `file`, prints its description, and returns the exit status.
int inspect_backup_file(const std::string& file, bool json);

}  // namespace quorate::apps
