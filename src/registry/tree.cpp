#include "registry/tree.h"

#include "registry/image.h"

namespace quorate::registry {

/// Checks the root's change number, ACL and timestamps as well as its version counters, because
/// SetStat can reset those counters to 0.
bool Tree::is_untouched() const {
    const Node& root = *root_;
    return root.children_ever == 0 && root.version == 0 && root.access_version == 0 &&
           root.changed_at == 0 && !root.access && root.created_ms == 0 && root.changed_ms == 0;
}

std::size_t Tree::bytes() const {
    return is_untouched() ? 0 : image_bytes(*root_);
}

const Node* Tree::find(std::string_view path) const {
    if (path == "/") return root_.get();
    const Node* node = path.starts_with('/') ? root_.get() : nullptr;
    while (node != nullptr && !path.empty()) node = node->children.find(take_part(path));
    return node;
}

bool Tree::differs_at(std::string_view path, const Tree& other) const {
    if (path == "/")
        path = {};
    else if (!path.starts_with('/'))
        return false;
    const Node* here = root_.get();
    const Node* there = other.root_.get();
    // Stop at a node that both trees share, because its whole subtree is identical.
    while (here != there && !path.empty()) {
        const std::string_view part = take_part(path);
        here = here != nullptr ? here->children.find(part) : nullptr;
        there = there != nullptr ? there->children.find(part) : nullptr;
    }
    return here != there;
}

Node& Tree::unshare(std::string_view path, Totals growth) {
    Node* node = &root_.unshare();
    for (auto name = take_part(path); !name.empty(); name = take_part(path))
        node = &node->children.unshare(name, growth);
    return *node;
}

Totals Tree::totals_of(const Node& node) {
    return {1 + node.children.totals().nodes, image_bytes(node)};
}

}  // namespace quorate::registry
