#include "registry/path_index.h"

#include <algorithm>
#include <utility>

#include "registry/differences.h"

namespace quorate::registry {

namespace {

/// Up to this many children are looked up one by one, which needs no memory.
constexpr std::size_t few_indexed_children = 8;

/// Returns whether a node can exist at `path`. This also bounds the depth of the trie. The length
/// is not checked, because the paths of a ZooKeeper ensemble may exceed max_path_bytes.
bool is_indexable(std::string_view path) {
    return path.starts_with('/') && std::cmp_less_equal(std::ranges::count(path, '/'), max_depth) &&
           (path == "/" || !path.ends_with('/'));
}

}  // namespace

void PathIndex::add(std::string_view path, Key key) {
    if (!is_indexable(path)) return;
    Vertex* vertex = &root_;
    while (path.size() > 1) {
        std::unique_ptr<Vertex>& child = vertex->children[std::string(take_part(path))];
        if (!child) child = std::make_unique<Vertex>();
        vertex = child.get();
    }
    vertex->keys.insert(key);
}

void PathIndex::remove(std::string_view path, Key key) {
    if (is_indexable(path)) root_.remove(path, key);
}

void PathIndex::for_each_changed(const Tree& before, const Tree& after, const Visit& visit) const {
    root_.compare(&before.root(), &after.root(), visit);
}

void PathIndex::Vertex::remove(std::string_view path, Key key) {
    if (path.size() <= 1) {
        keys.erase(key);
        return;
    }
    const auto child = children.find(take_part(path));
    if (child == children.end()) return;
    child->second->remove(path, key);
    if (child->second->keys.empty() && child->second->children.empty()) children.erase(child);
}

void PathIndex::Vertex::compare(const Node* before, const Node* after, const Visit& visit) const {
    if (before == after) return;
    for (const Key key : keys) visit(key);
    const Children& old = children_of(before);
    const Children& fresh = children_of(after);
    if (children.size() > few_indexed_children) {
        const auto differing = differing_children(old, fresh, children.size());
        if (differing.size() < children.size()) {
            for (const ChildVersions& each : differing) {
                const auto child = children.find(each.name);
                if (child != children.end()) child->second->compare(each.before, each.after, visit);
            }
            return;
        }
    }
    for (const auto& [name, child] : children)
        child->compare(old.find(name), fresh.find(name), visit);
}

}  // namespace quorate::registry
