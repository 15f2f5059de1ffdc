// An index of a tree's non-persistent nodes: ephemeral and lock nodes by owning session, and the
// nodes that expire automatically.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "registry/node.h"

namespace quorate::registry {

/// The creation or removal of a non-persistent node.
struct LifetimeChange {
    std::uint64_t session = 0;
    std::string path;
    Lifetime lifetime = Lifetime::ephemeral;
    bool made = false;  ///< True if the node was created, false if it was removed.
};

class Lifetimes {
public:
    using Paths = std::set<std::string, std::less<>>;
    /// Paths by owning session. A session that owns no nodes has no entry.
    using Owned = std::map<std::uint64_t, Paths>;

    void note(const LifetimeChange& change);
    /// Removes the nodes that `session` owns from the index, and returns their paths. `lifetime`
    /// selects either its ephemeral nodes or its lock nodes.
    Paths end(std::uint64_t session, Lifetime lifetime);
    void expired(const std::string& path) { expirable_.erase(path); }

    const Owned& ephemerals() const { return ephemerals_; }
    const Owned& locks() const { return locks_; }
    /// Returns the paths of container nodes and of nodes with a time to live.
    const Paths& expirable() const { return expirable_; }

private:
    Owned& owned(Lifetime lifetime) { return lifetime == Lifetime::lock ? locks_ : ephemerals_; }

    Owned ephemerals_;
    Owned locks_;
    Paths expirable_;
};

}  // namespace quorate::registry
