// The operations of `quorate registry` (ls, get, set, ...). All except `copy` are sent to a running
// member.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace quorate::apps {

/// Checks the operation and its arguments without contacting a member. Returns an error message, or
/// nullopt if `words` is valid.
std::optional<std::string> find_problem_in(const std::vector<std::string>& words);

/// Returns the help text for the operations, with one line for each.
std::string registry_help();
/// Returns the names of the operations.
std::vector<std::string> registry_words();

}  // namespace quorate::apps
