// The tree of named data: a value. Copying it copies a pointer, and changing it leaves copies as
// they are.
//
//   Tree tree;
//   tree.change("/", [&](Node& root) { root.children = root.children.with(make_text("a"), node);
//   }); const Tree as_it_was = tree; const Node* a = as_it_was.find("/a");      // valid as long as
//   as_it_was
//
// Threads: shared.h.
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
    /// It is like a new one in all respects.
    bool is_untouched() const;
    /// As it is written (image.h); 0 for one that is untouched, which needn't be.
    std::size_t bytes() const;
    /// Null: there is none.
    const Node* find(std::string_view path) const;

    /// `edit` is given a copy of the node at `path`, which is there, and which the copy replaces.
    template <class Edit>
    void change(std::string_view path, Edit&& edit) {
        Way way(*root_, path);
        Node changed = way.node();
        std::forward<Edit>(edit)(changed);
        root_ = way.with(std::move(changed));
    }

    bool operator==(const Tree& other) const = default;
    /// Whether one of the two has something at `path`, or below it, that the other hasn't. Costs no
    /// more than to find it.
    bool differs_at(std::string_view path, const Tree& other) const;

private:
    /// From the root to a node.
    class Way {
    public:
        Way(const Node& root, std::string_view path);
        const Node& node() const { return *steps_[depth_]; }
        /// The root of a tree in which that stands at the end of the way.
        Shared<Node> with(Node changed) const;

    private:
        std::array<const Node*, max_depth + 1> steps_;
        std::array<std::string_view, max_depth + 1> names_;
        std::size_t depth_ = 0;
    };

    Shared<Node> root_;
};

}  // namespace quorate::registry
