#include "registry/differences.h"

namespace quorate::registry {

namespace {

/// The stack of an in-order traversal: the siblings that remain to be compared, with the smallest
/// name on top. Each item is either a whole subtree or, if `alone` is set, a single entry.
class PendingSiblings {
public:
    explicit PendingSiblings(const Children& children) { add(children.first().get()); }

    struct Item {
        const ChildEntry* entry = nullptr;
        bool alone = false;
        bool operator==(const Item&) const = default;
    };
    bool empty() const { return items_.empty(); }
    const Item& top() const { return items_.back(); }
    void drop() { items_.pop_back(); }
    /// Replaces the subtree on top of the stack with its left subtree, root entry and right
    /// subtree.
    void open() {
        const ChildEntry* entry = items_.back().entry;
        items_.pop_back();
        add(entry->after.get());
        items_.push_back({entry, true});
        add(entry->before.get());
    }

private:
    void add(const ChildEntry* branch) {
        if (branch != nullptr) items_.push_back({branch, false});
    }
    std::vector<Item> items_;
};

}  // namespace

Differences differences(const Children& before, const Children& after) {
    Differences found;
    PendingSiblings old(before);
    PendingSiblings fresh(after);
    const auto take_rest = [](PendingSiblings& rest, std::vector<std::string_view>& names) {
        while (!rest.empty()) {
            if (!rest.top().alone) {
                rest.open();
                continue;
            }
            names.push_back(view(rest.top().entry->name));
            rest.drop();
        }
    };
    while (!old.empty() && !fresh.empty()) {
        const PendingSiblings::Item& was = old.top();
        const PendingSiblings::Item& is = fresh.top();
        if (was == is) {
            old.drop();
            fresh.drop();
        } else if (!was.alone && (is.alone || was.entry->siblings >= is.entry->siblings)) {
            old.open();
        } else if (!is.alone) {
            fresh.open();
        } else {
            const int order = view(was.entry->name).compare(view(is.entry->name));
            const bool recreated =
                order == 0 && was.entry->node->created_at != is.entry->node->created_at;
            if (order < 0 || recreated) found.went.push_back(view(was.entry->name));
            if (order > 0 || recreated) found.came.push_back(view(is.entry->name));
            const bool written =
                order == 0 && was.entry->node->changed_at != is.entry->node->changed_at;
            if (written && !recreated) found.changed.push_back(view(is.entry->name));
            const bool below = order == 0 && was.entry->node->children.first().get() !=
                                                 is.entry->node->children.first().get();
            if (below && !recreated) found.changed_below.push_back(view(is.entry->name));
            if (order <= 0) old.drop();
            if (order >= 0) fresh.drop();
        }
    }
    take_rest(old, found.went);
    take_rest(fresh, found.came);
    return found;
}

}  // namespace quorate::registry
