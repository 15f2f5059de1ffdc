// What `quorate registry` can do, asked of a running member.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

/// What is wrong with the words that say what to do, if anything: nobody needs to be asked.
std::optional<std::string> find_problem_in(const std::vector<std::string>& words);
/// Does what options.words say: once, but for `watch`. Not for `copy` (copy_command.h).
Result<> use_registry(Inspector& inspector, const InspectCommandOptions& options);

/// A line for each thing that it can do.
std::string registry_help();
/// Their first words.
std::vector<std::string> registry_words();

}  // namespace quorate::apps
