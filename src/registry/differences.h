// Compares two versions of a tree. Subtrees that both versions share are skipped, so the cost
// depends mainly on the size of the change, not on the number of nodes. No reference into a tree is
// copied, so any thread that may read the trees can compare them.
#pragma once

#include <cstddef>
#include <functional>
#include <limits>
#include <string_view>
#include <vector>

#include "base/recycling.h"
#include "registry/tree.h"

namespace quorate::registry {

inline constexpr std::size_t all_differences = std::numeric_limits<std::size_t>::max();

/// Returns the children of `node`, or none if it is null.
const Children& children_of(const Node* node);

/// A child in both versions. It is null in a version that lacks it.
struct ChildVersions {
    std::string_view name;
    const Node* before = nullptr;
    const Node* after = nullptr;
};

/// Returns the first `most` children, by name, that the two versions do not share.
base::RecyclingVector<ChildVersions> differing_children(const Children& before,
                                                        const Children& after,
                                                        std::size_t most = all_differences);

/// Receives a node's path, and the node in the later version, or null if it was removed.
using VisitDifference = std::function<void(std::string_view path, const Node* node)>;

/// Visits each node below the root that the two trees do not share, parents first. Stops and
/// returns false once it has found `most` of them.
bool for_each_difference(const Tree& before, const Tree& after, const VisitDifference& visit,
                         std::size_t most = all_differences);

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
