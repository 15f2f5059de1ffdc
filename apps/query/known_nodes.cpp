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
    // Fetch only the root first. The response includes the registry's change counter, so the whole
    // tree is fetched only if something has changed.
    const auto root = inspector.registry("/");
    const bool same = root && has_polled_ && root->changed_at == changed_at_;
    if (same || (!root && has_none(root.error()))) known_at_ = commit_index;
    if (!root || same) return {};
    const auto all = inspector.registry("/", all_levels);
    if (!all || all->nodes.empty()) return {};
    known_at_ = commit_index;
    changed_at_ = all->changed_at;
    std::vector<Json> changes;
    std::map<std::string, Known> former;
    former.swap(nodes_);
    for (const InspectedNode& node : all->nodes) {
        nodes_[node.path] = {node.created_at, node.changed_at};
        const auto before = former.extract(node.path);
        const bool as_before = !before.empty() && before.mapped().created_at == node.created_at &&
                               before.mapped().changed_at == node.changed_at;
        if (!as_before) changes.push_back(describe(node, true));
    }
    for (const auto& [path, known] : former) {
        InspectedNode gone;
        gone.path = path;
        changes.push_back(describe(gone, false));
    }
    return std::exchange(has_polled_, true) ? changes : std::vector<Json>();
}

}  // namespace quorate::apps
