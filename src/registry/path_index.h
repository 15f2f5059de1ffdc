// Finds the watchers that a change of the tree concerns, without visiting the others.
//
//   index.add("/devices/7", key);
//   index.for_each_changed(before, after, [](PathIndex::Key key) { … });
//
// It copies no reference into a tree, so any thread that may read the trees can use it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "registry/tree.h"

namespace quorate::registry {

class PathIndex {
public:
    using Key = std::uint64_t;
    using Visit = std::function<void(Key)>;

    /// `path` need not exist, and need not be valid.
    void add(std::string_view path, Key key);
    void remove(std::string_view path, Key key);
    /// Calls `visit` for each path at which Tree::differs_at() is true, with each of the path's
    /// keys. At each level, the cost follows the changed or the indexed children, whichever are
    /// fewer. `visit` must not change the index.
    void for_each_changed(const Tree& before, const Tree& after, const Visit& visit) const;

private:
    /// A vertex of the trie. Each one except the root has a key or a child.
    struct Vertex {
        void remove(std::string_view path, Key key);
        void compare(const Node* before, const Node* after, const Visit& visit) const;

        std::set<Key> keys;
        std::map<std::string, std::unique_ptr<Vertex>, std::less<>> children;
    };

    Vertex root_;
};

}  // namespace quorate::registry
