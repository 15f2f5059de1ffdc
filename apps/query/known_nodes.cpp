#include "apps/query/known_nodes.h"

#include <utility>

#include "apps/query/query_options.h"

namespace quorate::apps {

namespace {

/// Returns true if `answer` means that the member never holds a registry, so a retry is pointless.
bool has_none(const Error& answer) {
    return answer.code == ErrorCode::not_coordinated || answer.code == ErrorCode::bad_argument;
}

Json describe(const InspectedNode& node, bool exists) {
    return {{"event", "node"},
            {"path", node.path},
            {"exists", exists},
            {"data", describe_bytes(node.data)},
            {"version", node.version}};
}

}  // namespace

std::vector<Json> KnownNodes::poll(Inspector& inspector, std::uint64_t commit_index) {
    if (known_at_ == commit_index) return {};
    // Fetch only the root first. The response includes the registry's change counter, so the tree
    // is listed only if something has changed. Data is fetched only for the modified nodes.
    const auto root = inspector.subtrees({{"/", 0, 0}});
    const bool same = root && has_polled_ && root->changed_at == changed_at_;
    if (same || (!root && has_none(root.error()))) known_at_ = commit_index;
    if (!root || same) return {};
    const auto all = inspector.subtrees({{"/", all_levels, 0}});
    if (!all || all->nodes.empty()) return {};
    std::map<std::string, Known> current;
    std::vector<SubtreeQuery> modified;
    for (const InspectedNode& node : all->nodes) {
        const Known now{node.created_at, node.changed_at};
        const auto before = nodes_.find(node.path);
        const bool is_known = before != nodes_.end();
        if (has_polled_ && (!is_known || before->second != now)) modified.push_back({node.path});
        // A modified node may be gone before its data is read. It then counts as unmodified, and
        // the next poll reports its removal if it was known.
        if (is_known || !has_polled_) current[node.path] = is_known ? before->second : now;
    }
    const auto with_data = inspector.subtrees(modified);
    if (!with_data) return {};
    std::vector<Json> changes;
    for (const InspectedNode& node : with_data->nodes) {
        current[node.path] = {node.created_at, node.changed_at};
        changes.push_back(describe(node, true));
    }
    for (const auto& [path, known] : nodes_) {
        if (current.contains(path)) continue;
        InspectedNode gone;
        gone.path = path;
        changes.push_back(describe(gone, false));
    }
    nodes_ = std::move(current);
    known_at_ = commit_index;
    changed_at_ = all->changed_at;
    has_polled_ = true;
    return changes;
}

}  // namespace quorate::apps
