// Implements Children as a persistent weight-balanced search tree. See "Balancing weight-balanced
// trees" (Hirai, Yamamoto, 2011), whose parameters delta = 3 and gamma = 2 are used here.
#include "base/check.h"
#include "registry/image.h"
#include "registry/node.h"

namespace quorate::registry {

namespace {

using Branch = Shared<ChildEntry>;

constexpr std::uint64_t max_weight_ratio = 3;
constexpr std::uint64_t single_rotation_ratio = 2;

std::uint64_t weight(const Branch& branch) {
    return branch ? branch->siblings + std::uint64_t{1} : 1;
}

Totals sum(const Totals& a, const Totals& b) {
    return {a.nodes + b.nodes, a.bytes + b.bytes};
}

Branch join(const Branch& before, const ChildEntry& middle, const Branch& after) {
    return Branch::make(before, middle.name, middle.node, after);
}

/// Like join(), but rotates to restore the balance after one side gained or lost a single entry.
Branch balance(const Branch& before, const ChildEntry& middle, const Branch& after) {
    if (weight(after) > max_weight_ratio * weight(before)) {
        const ChildEntry& heavy = *after;
        if (weight(heavy.before) < single_rotation_ratio * weight(heavy.after)) {
            return join(join(before, middle, heavy.before), heavy, heavy.after);
        }
        const ChildEntry& inner = *heavy.before;
        return join(join(before, middle, inner.before), inner,
                    join(inner.after, heavy, heavy.after));
    }
    if (weight(before) > max_weight_ratio * weight(after)) {
        const ChildEntry& heavy = *before;
        if (weight(heavy.after) < single_rotation_ratio * weight(heavy.before)) {
            return join(heavy.before, heavy, join(heavy.after, middle, after));
        }
        const ChildEntry& inner = *heavy.after;
        return join(join(heavy.before, heavy, inner.before), inner,
                    join(inner.after, middle, after));
    }
    return join(before, middle, after);
}

/// Builds a perfectly balanced tree from children that are sorted by name.
Branch built_of(std::span<const Child> sorted) {
    if (sorted.empty()) return {};
    const std::size_t middle = sorted.size() / 2;
    return Branch::make(built_of(sorted.first(middle)), sorted[middle].name, sorted[middle].node,
                        built_of(sorted.subspan(middle + 1)));
}

/// Like join(), but returns a balanced tree however much the two sides differ in weight.
Branch link(const Branch& before, const Child& middle, const Branch& after) {
    if (weight(after) > max_weight_ratio * weight(before)) {
        return balance(link(before, middle, after->before), *after, after->after);
    }
    if (weight(before) > max_weight_ratio * weight(after)) {
        return balance(before->before, *before, link(before->after, middle, after));
    }
    return Branch::make(before, middle.name, middle.node, after);
}

Branch with(const Branch& branch, const Shared<Text>& name, const Shared<Node>& node) {
    if (!branch) return Branch::make(Branch{}, name, node, Branch{});
    const int order = view(name).compare(view(branch->name));
    if (order == 0) return Branch::make(branch->before, branch->name, node, branch->after);
    if (order < 0) return balance(with(branch->before, name, node), *branch, branch->after);
    return balance(branch->before, *branch, with(branch->after, name, node));
}

const ChildEntry& outermost(const Branch& branch, Branch ChildEntry::*side) {
    const ChildEntry* entry = branch.get();
    while ((entry->*side)) entry = (entry->*side).get();
    return *entry;
}

Branch without(const Branch& branch, std::string_view name) {
    QUORATE_CHECK(branch, "the child to remove must exist");
    const int order = name.compare(view(branch->name));
    if (order < 0) return balance(without(branch->before, name), *branch, branch->after);
    if (order > 0) return balance(branch->before, *branch, without(branch->after, name));
    if (!branch->before) return branch->after;
    if (!branch->after) return branch->before;
    // Replace the removed entry with its in-order neighbour from the heavier side.
    if (weight(branch->before) > weight(branch->after)) {
        const ChildEntry& next = outermost(branch->before, &ChildEntry::after);
        return balance(without(branch->before, view(next.name)), next, branch->after);
    }
    const ChildEntry& next = outermost(branch->after, &ChildEntry::before);
    return balance(branch->before, next, without(branch->after, view(next.name)));
}

}  // namespace

ChildEntry::ChildEntry(Shared<ChildEntry> smaller, Shared<Text> named, Shared<Node> child,
                       Shared<ChildEntry> greater)
    : name(std::move(named)),
      node(std::move(child)),
      before(std::move(smaller)),
      after(std::move(greater)),
      siblings(1 + (before ? before->siblings : 0) + (after ? after->siblings : 0)),
      totals(sum(Totals{1, record_bytes(view(name), *node)}, node->children.totals())) {
    if (before) totals = sum(totals, before->totals);
    if (after) totals = sum(totals, after->totals);
}

const ChildEntry* Children::entry(std::string_view name) const {
    const ChildEntry* entry = first_.get();
    while (entry != nullptr) {
        const int order = name.compare(view(entry->name));
        if (order == 0) break;
        entry = order < 0 ? entry->before.get() : entry->after.get();
    }
    return entry;
}

const Node* Children::find(std::string_view name) const {
    const ChildEntry* found = entry(name);
    return found ? found->node.get() : nullptr;
}

std::size_t Children::count_before(std::string_view name) const {
    std::size_t smaller = 0;
    const ChildEntry* entry = first_.get();
    while (entry != nullptr) {
        const bool is_smaller = view(entry->name) < name;
        if (is_smaller) smaller += 1 + (entry->before ? entry->before->siblings : 0);
        entry = is_smaller ? entry->after.get() : entry->before.get();
    }
    return smaller;
}

const ChildEntry& Children::at(std::size_t index) const {
    QUORATE_CHECK(index < size(), "the child index must be in range");
    const ChildEntry* entry = first_.get();
    while (true) {
        const std::size_t before = entry->before ? entry->before->siblings : 0;
        if (index == before) return *entry;
        if (index < before) {
            entry = entry->before.get();
        } else {
            index -= before + 1;
            entry = entry->after.get();
        }
    }
}

Children Children::with(const Shared<Text>& name, const Shared<Node>& node) const {
    return Children(registry::with(first_, name, node));
}

Children Children::with_last(std::span<const Child> last) const {
    if (last.empty()) return *this;
    if (!first_) return Children(built_of(last));
    return Children(link(first_, last.front(), built_of(last.subspan(1))));
}

Children Children::without(std::string_view name) const {
    return Children(registry::without(first_, name));
}

Node& Children::unshare(std::string_view name, Totals growth) {
    for (Branch* branch = &first_;;) {
        QUORATE_CHECK(*branch, "the child to change must exist");
        ChildEntry& own = branch->unshare();
        own.totals = sum(own.totals, growth);
        const int order = name.compare(view(own.name));
        if (order == 0) return own.node.unshare();
        branch = order < 0 ? &own.before : &own.after;
    }
}

}  // namespace quorate::registry
