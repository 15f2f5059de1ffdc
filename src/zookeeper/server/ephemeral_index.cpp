#include "zookeeper/server/ephemeral_index.h"

#include "registry/pages.h"

namespace quorate::zookeeper {

void EphemeralIndex::follow(std::span<const registry::Recorded> changes,
                            const registry::Tree& tree) {
    if (scanned_until_.empty()) return;
    for (const registry::Recorded& change : changes) {
        if (change.what == registry::Recorded::What::removed) remove(change.path);
        if (change.what != registry::Recorded::What::created) continue;
        // The znode may have been deleted and recreated since this change, so that `tree` shows its
        // successor. The later records in `changes` then correct the index.
        if (const registry::Node* node = tree.find(change.path)) add(change.path, *node);
    }
}

bool EphemeralIndex::scan(const registry::Tree& tree, std::size_t most_nodes) {
    if (is_complete_) return true;
    const std::string after = scanned_until_;
    const registry::Subtree whole{"/", registry::max_depth};
    const auto found = [this](const std::string& path, const registry::Node& node, auto /*data*/) {
        scanned_until_ = path;
        add(path, node);
    };
    is_complete_ = !registry::read_subtrees(tree, {{&whole, 1}, after, most_nodes}, found).more;
    return is_complete_;
}

std::vector<std::string_view> EphemeralIndex::paths_of(std::uint64_t session,
                                                       std::string_view prefix) const {
    std::vector<std::string_view> paths;
    for (auto each = by_session_.lower_bound({session, prefix});
         each != by_session_.end() && each->first == session && each->second.starts_with(prefix);
         ++each) {
        paths.push_back(each->second);
    }
    return paths;
}

void EphemeralIndex::add(const std::string& path, const registry::Node& node) {
    if (node.session == 0) return;
    const auto [entry, is_new] = owners_.emplace(path, node.session);
    if (is_new) by_session_.emplace(node.session, entry->first);
}

void EphemeralIndex::remove(const std::string& path) {
    const auto entry = owners_.find(path);
    if (entry == owners_.end()) return;
    by_session_.erase({entry->second, path});
    owners_.erase(entry);
}

}  // namespace quorate::zookeeper
