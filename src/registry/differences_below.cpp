#include "registry/differences_below.h"

#include "registry/differences.h"

namespace quorate::registry {

namespace {

// These functions recurse once per tree level, so max_depth bounds the recursion depth.

void list(const std::string& path, const Node& node, std::vector<std::string>& paths) {
    paths.push_back(path);
    for (const ChildEntry& child : node.children) {
        list(path + '/' + std::string(view(child.name)), *child.node, paths);
    }
}

void compare(const std::string& above, const Children& before, const Children& after,
             DifferencesBelow& found) {
    const Differences here = differences(before, after);
    const auto path = [&](std::string_view name) { return above + std::string(name); };
    for (const auto name : here.went) list(path(name), *before.find(name), found.went);
    for (const auto name : here.came) list(path(name), *after.find(name), found.came);
    for (const auto name : here.changed) found.changed.push_back(path(name));
    for (const auto name : here.changed_below) {
        compare(path(name) + '/', before.find(name)->children, after.find(name)->children, found);
    }
}

}  // namespace

DifferencesBelow differences_below(const Children& before, const Children& after) {
    DifferencesBelow found;
    compare("", before, after, found);
    return found;
}

}  // namespace quorate::registry
