// Counts ephemeral znodes. The first query scans the whole tree, and later changes update the count
// incrementally. The count therefore costs nothing until it is first queried.
//
//   count.follow(changes, tree);        // every change since the previous call
//   const std::size_t now = count.of(tree);
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <unordered_set>

#include "registry/recorded.h"
#include "registry/tree.h"

namespace quorate::zookeeper {

class EphemeralCount {
public:
    void follow(std::span<const registry::Recorded> changes, const registry::Tree& tree);
    /// Discards the count, so that the next query scans the tree again. Call this when the list of
    /// changes is incomplete.
    void forget() { paths_.reset(); }
    std::size_t of(const registry::Tree& tree);

private:
    /// The paths of all ephemeral znodes, or nullopt before the scan. A counter would not do,
    /// because a removal record does not indicate whether the znode was ephemeral.
    std::optional<std::unordered_set<std::string>> paths_;
};

}  // namespace quorate::zookeeper
