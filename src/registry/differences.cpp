#include "registry/differences.h"

#include <array>

namespace quorate::registry {

namespace {

const Children no_children;

/// The stack of an in-order traversal: the siblings that remain to be compared, with the smallest
/// name on top. Each item is either a whole subtree or, if `alone` is set, a single entry.
class PendingSiblings {
public:
    explicit PendingSiblings(const Children& children) { add(children.first().get()); }

    struct Item {
        const ChildEntry* entry;
        bool alone;
        bool operator==(const Item&) const = default;
    };
    bool empty() const { return size_ == 0; }
    /// Returns a single null entry if the stack is empty.
    Item top() const { return empty() ? Item{nullptr, true} : items_[size_ - 1]; }
    void drop() { --size_; }
    /// Replaces the subtree on top of the stack with its left subtree, root entry and right
    /// subtree.
    void open() {
        const ChildEntry* entry = items_[--size_].entry;
        add(entry->after.get());
        items_[size_++] = {entry, true};
        add(entry->before.get());
    }

private:
    void add(const ChildEntry* branch) {
        if (branch != nullptr) items_[size_++] = {branch, false};
    }
    std::array<Item, 2 * Children::max_levels + 1> items_;  ///< Each open() adds at most two.
    std::size_t size_ = 0;
};

/// Recurses once per tree level, so max_depth bounds the recursion depth.
bool visit_differences(base::RecyclingString& path, const Node* before, const Node* after,
                       const VisitDifference& visit, std::size_t& left) {
    const auto differing = differing_children(children_of(before), children_of(after), left);
    left -= differing.size();
    if (left == 0) return false;
    const std::size_t length = path.size();
    for (const ChildVersions& child : differing) {
        path.resize(length);
        path.append("/").append(child.name);
        visit(path, child.after);
        if (!visit_differences(path, child.before, child.after, visit, left)) return false;
    }
    return true;
}

}  // namespace

const Children& children_of(const Node* node) {
    return node != nullptr ? node->children : no_children;
}

base::RecyclingVector<ChildVersions> differing_children(const Children& before,
                                                        const Children& after, std::size_t most) {
    base::RecyclingVector<ChildVersions> found;
    if (before.first() == after.first()) return found;
    PendingSiblings old(before);
    PendingSiblings fresh(after);
    while (found.size() < most && !(old.empty() && fresh.empty())) {
        const PendingSiblings::Item was = old.top();
        const PendingSiblings::Item is = fresh.top();
        if (was == is) {
            old.drop();
            fresh.drop();
        } else if (!was.alone && (is.alone || was.entry->siblings >= is.entry->siblings)) {
            old.open();
        } else if (!is.alone) {
            fresh.open();
        } else {
            const int order = old.empty()     ? 1
                              : fresh.empty() ? -1
                                              : view(was.entry->name).compare(view(is.entry->name));
            const ChildVersions child{view((order < 0 ? was : is).entry->name),
                                      order <= 0 ? was.entry->node.get() : nullptr,
                                      order >= 0 ? is.entry->node.get() : nullptr};
            if (child.before != child.after) found.push_back(child);
            if (order <= 0) old.drop();
            if (order >= 0) fresh.drop();
        }
    }
    return found;
}

bool for_each_difference(const Tree& before, const Tree& after, const VisitDifference& visit,
                         std::size_t most) {
    base::RecyclingString path;
    return visit_differences(path, &before.root(), &after.root(), visit, most);
}

Differences differences(const Children& before, const Children& after) {
    Differences found;
    for (const auto& [name, was, is] : differing_children(before, after)) {
        if (was == nullptr || is == nullptr || was->created_at != is->created_at) {
            if (was != nullptr) found.went.push_back(name);
            if (is != nullptr) found.came.push_back(name);
            continue;
        }
        if (was->changed_at != is->changed_at) found.changed.push_back(name);
        if (was->children.first() != is->children.first()) found.changed_below.push_back(name);
    }
    return found;
}

}  // namespace quorate::registry
