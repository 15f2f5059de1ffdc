// Compares the direct children of a node in two versions of a tree. Subtrees that both versions
// share are skipped, so the cost depends mainly on the size of the change, not on the number of
// children.
#pragma once

#include <string_view>
#include <vector>

#include "registry/node.h"

namespace quorate::registry {

/// Lists of child names, each sorted. The names in `went` point into the earlier tree and all
/// others into the later tree, so the trees must outlive the lists.
struct Differences {
    std::vector<std::string_view> came;           ///< Children that were added.
    std::vector<std::string_view> went;           ///< Children that were removed.
    std::vector<std::string_view> changed;        ///< Children whose data was written.
    std::vector<std::string_view> changed_below;  ///< Children whose descendants changed.

    /// Returns true if no direct child was added, removed or written. Deeper nodes may still
    /// differ.
    bool none() const { return came.empty() && went.empty() && changed.empty(); }
};

/// Returns the differences from `before` to `after`. A child that was removed and created again is
/// listed in both `went` and `came`.
Differences differences(const Children& before, const Children& after);

}  // namespace quorate::registry
