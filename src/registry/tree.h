// The registry's tree of named data, with value semantics. Copying a tree copies one pointer, and
// changing a tree does not affect its copies.
//
//   Tree tree;
//   tree.change("/", [&](Node& n) { n.children = n.children.with(make_text("a"), node); });
//   const Tree snapshot = tree;
//   const Node* a = snapshot.find("/a");  // valid as long as `snapshot` exists
//
// See shared.h for the threading rules.
#pragma once

#include <string_view>
#include <utility>

#include "registry/node.h"
#include "registry/path.h"

namespace quorate::registry {

class Tree {
public:
    Tree() : Tree(Shared<Node>::make()) {}
    explicit Tree(Shared<Node> root) : root_(std::move(root)) {}

    const Node& root() const { return *root_; }
    /// Returns true if the tree is indistinguishable from a newly constructed tree.
    bool is_untouched() const;
    /// Returns the encoded size (see image.h), or 0 for an untouched tree, which snapshots omit.
    std::size_t bytes() const;
    /// Returns the node at `path`, or null if it does not exist.
    const Node* find(std::string_view path) const;

    /// Calls `edit` on the node at `path`, which must exist. The node and its ancestors are first
    /// copied if another tree shares them, and are otherwise changed in place. `edit` must not use
    /// this tree.
    template <class Edit>
    void change(std::string_view path, Edit&& edit) {
        Node& node = unshare(path);
        const Totals before = totals_of(node);
        std::forward<Edit>(edit)(node);
        const Totals after = totals_of(node);
        if (after != before)
            unshare(path, {after.nodes - before.nodes, after.bytes - before.bytes});
    }

    bool operator==(const Tree& other) const = default;
    /// Returns true if the node at `path` or a descendant may differ in `other`. Returns false if
    /// both trees share that subtree, or if neither has the node. Costs no more than looking up
    /// `path` in both trees.
    bool differs_at(std::string_view path, const Tree& other) const;

private:
    /// Like Children::unshare(), for the node at `path` and all its ancestors.
    Node& unshare(std::string_view path, Totals growth = {});
    /// Returns the totals of the subtree of `node`, without the node's name.
    static Totals totals_of(const Node& node);

    Shared<Node> root_;
};

}  // namespace quorate::registry
