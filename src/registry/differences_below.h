// Compares all descendants of a node in two versions of a tree. Subtrees that both versions share
// are skipped, so the cost depends mainly on the size of the change, not on the size of the tree.
#pragma once

#include <string>
#include <vector>

#include "registry/node.h"

namespace quorate::registry {

/// Paths relative to the compared node, such as "db/host". In each list, a parent precedes its
/// children.
struct DifferencesBelow {
    std::vector<std::string> came;
    std::vector<std::string> went;
    std::vector<std::string> changed;  ///< Nodes whose data was written.

    bool none() const { return came.empty() && went.empty() && changed.empty(); }
};

/// Returns the differences from `before` to `after`. A node that was removed and created again is
/// listed in both `went` (with its old descendants) and `came` (with its new descendants).
DifferencesBelow differences_below(const Children& before, const Children& after);

}  // namespace quorate::registry
