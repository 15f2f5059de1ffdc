// Follows symbolic links (quorate/recipes/links.h) in the path of a node that may not exist yet.
#pragma once

#include <string>

#include "quorate/registry.h"

namespace quorate::recipes {

/// Returns `path` with each link replaced by its target, whether or not that exists. Creating
/// `path` itself would hide the link, because a real child takes precedence. Returns `path`
/// unchanged if it is relative or its links form a cycle.
std::string path_to_create(const Registry& registry, const std::string& path);

}  // namespace quorate::recipes
