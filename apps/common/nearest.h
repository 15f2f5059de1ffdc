// Suggests a correction for a mistyped subcommand, option or keyword. Performs no I/O.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace quorate::apps {

/// Returns the optimal string alignment distance: the fewest insertions, deletions, replacements
/// and swaps of adjacent characters that turn `a` into `b`, editing no substring twice.
std::size_t edit_distance(const std::string& a, const std::string& b);

/// Returns "; did you mean WORD?", where WORD is the entry of `known` that is closest to `typed`.
/// Returns an empty string if no entry is close enough.
std::string did_you_mean(const std::string& typed, const std::vector<std::string>& known);

}  // namespace quorate::apps
