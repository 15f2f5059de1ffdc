// What somebody may have meant who mistyped a word. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace quorate::apps {

/// Returns how many insertions, deletions, replacements and swaps of adjacent characters turn `a`
/// into `b` (optimal string alignment).
std::size_t edit_distance(const std::string& a, const std::string& b);

/// "; did you mean WORD?" for the word of `known` that is nearest to `typed`; empty where none is
/// near.
std::string did_you_mean(const std::string& typed, const std::vector<std::string>& known);

}  // namespace quorate::apps
