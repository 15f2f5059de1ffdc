// Follows symbolic links (quorate/recipes/links.h) in the path of a node that may not exist yet.
#pragma once

#include <string>

#include "quorate/registry.h"

namespace quorate::recipes {

/// Returns `path` with each link replaced by its target, even if the target does not exist.
/// Creating the unresolved path would hide the link, because a node takes precedence over a link of
/// the same name. Returns `path` unchanged if it is relative or its links form a cycle.
std::string path_to_create(const Registry& registry, const std::string& path);

}  // namespace quorate::recipes
