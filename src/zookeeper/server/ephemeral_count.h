// How many nodes go with a session. The tree is walked through for the first question only: from
// then on its changes are followed. So it costs nothing where nobody asks.
//
//   count.follow(changes, tree);        // all that have led to this tree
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
    /// Nobody can list what has changed.
    void forget() { paths_.reset(); }
    std::size_t of(const registry::Tree& tree);

private:
    /// A change doesn't say what kind of node it has removed. Nothing: not known.
    std::optional<std::unordered_set<std::string>> paths_;
};

}  // namespace quorate::zookeeper
