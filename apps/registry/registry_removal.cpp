#include "apps/registry/many_changes.h"
#include "apps/registry/operations.h"

namespace quorate::apps {

Result<> remove_with_all_below(const Tool& tool) {
    constexpr int max_attempts = 100;
    for (int attempt = 1;; ++attempt) {
        const auto there = tool.inspector.subtrees({{tool.path, all_levels, 0}});
        if (!there) return there.error();
        // On a retry, a missing node means that another client finished the removal.
        if (there->nodes.empty()) return attempt == 1 ? tool.no_node() : Result<>(Done{});
        ManyChanges changes(tool.inspector, tool.options);
        // In reverse order, children come before their parents.
        for (auto node = there->nodes.rbegin(); node != there->nodes.rend(); ++node) {
            if (node->path != "/") changes.remove(node->path);
        }
        Result<> removed = changes.send();
        if (removed || attempt == max_attempts) return removed;
        // These errors mean that another client changed the subtree after it was read.
        const ErrorCode code = removed.error().code;
        if (code != ErrorCode::no_node && code != ErrorCode::not_empty) return removed;
    }
}

}  // namespace quorate::apps
