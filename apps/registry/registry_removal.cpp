#include "apps/registry/registry_removal.h"

#include <vector>

#include "apps/registry/many_changes.h"

namespace quorate::apps {

namespace {

/// The maximum number of attempts while other clients keep changing the subtree.
constexpr int max_removal_attempts = 100;

/// Returns true if `error` means that another client changed the subtree after it was read.
bool was_overtaken(const Error& error) {
    return error.code == ErrorCode::no_node || error.code == ErrorCode::not_empty;
}

/// Removes `nodes` in reverse order, but never the root node `/`. `nodes` must list parents before
/// children.
Result<> remove_all_of(const std::vector<InspectedNode>& nodes, Inspector& inspector,
                       const InspectCommandOptions& options) {
    ManyChanges changes(inspector, options);
    for (auto node = nodes.rbegin(); node != nodes.rend(); ++node) {
        if (node->path != "/") changes.remove(node->path);
    }
    return changes.send();
}

}  // namespace

Result<> remove_with_all_below(Inspector& inspector, const InspectCommandOptions& options,
                               const std::string& path) {
    Result<> removed = Error{ErrorCode::no_node, path + ": there is no such node"};
    for (int attempts = 0; attempts < max_removal_attempts; ++attempts) {
        const auto there = inspector.subtrees({{path, all_levels, 0}});
        if (!there) return there.error();
        // On a retry, a missing node means that another client finished the removal.
        if (there->nodes.empty()) return attempts == 0 ? removed : Result<>(Done{});
        removed = remove_all_of(there->nodes, inspector, options);
        if (removed || !was_overtaken(removed.error())) return removed;
    }
    return removed;
}

}  // namespace quorate::apps
