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

#include <array>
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

    /// Calls `edit` on a copy of the node at `path`, then replaces the node with the copy. The node
    /// must exist.
    template <class Edit>
    void change(std::string_view path, Edit&& edit) {
        NodeChain way(*root_, path);
        Node changed = way.node();
        std::forward<Edit>(edit)(changed);
        root_ = way.with(std::move(changed));
    }

    bool operator==(const Tree& other) const = default;
    /// Returns true if the node at `path` or a descendant may differ in `other`. Returns false if
    /// both trees share that subtree, or if neither has the node. Costs no more than looking up
    /// `path` in both trees.
    bool differs_at(std::string_view path, const Tree& other) const;

private:
    /// The chain of nodes from the root down to one node.
    class NodeChain {
    public:
        NodeChain(const Node& root, std::string_view path);
        const Node& node() const { return *steps_[depth_]; }
        /// Returns the root of a new tree in which `changed` replaces the last node of the chain.
        Shared<Node> with(Node changed) const;

    private:
        std::array<const Node*, max_depth + 1> steps_;
        std::array<std::string_view, max_depth + 1> names_;
        std::size_t depth_ = 0;
    };

    Shared<Node> root_;
};

}  // namespace quorate::registry
