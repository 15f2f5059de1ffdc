#include "tests/sim/rules/views_followed.h"

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

void FollowedView::told(const registry::Differences& differences, const registry::Children& now) {
    bool same = true;
    for (const std::string_view name : differences.went) {
        same &= children_.erase(std::string(name)) == 1;
    }
    for (const std::string_view name : differences.came) {
        const registry::Node* child = now.find(name);
        same &= child != nullptr;
        if (child) same &= children_.emplace(name, registry::view(child->data)).second;
    }
    for (const std::string_view name : differences.changed) {
        const auto known = children_.find(name);
        const registry::Node* child = now.find(name);
        same &= known != children_.end() && child != nullptr;
        if (same) known->second = registry::view(child->data);
    }
    same &= now.size() == children_.size();
    for (const registry::ChildEntry& entry : now) {
        const auto known = children_.find(registry::view(entry.name));
        same &= known != children_.end() && known->second == registry::view(entry.node->data);
    }
    if (!same) broken("a view ends at what the registry holds", "that of " + path_ + " does not");
}

void ViewsFollowed::shown(Life life, const registry::Tree& tree) {
    static const char* const paths[] = {"/a", "/b", "/lock"};
    static const registry::Children none;
    Component& component =
        views_.try_emplace(life, Component{FollowedView(paths[life % 3])}).first->second;
    // Skip every third change, so that some changes are coalesced.
    if (tree == component.told || ++component.changes % 3 == 0) return;
    const registry::Node* before = component.told.find(component.view.path());
    const registry::Node* after = tree.find(component.view.path());
    const registry::Children& children = after ? after->children : none;
    component.view.told(registry::differences(before ? before->children : none, children),
                        children);
    component.told = tree;
}

}  // namespace quorate::sim
