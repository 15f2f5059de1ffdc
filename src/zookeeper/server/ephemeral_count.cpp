#include "zookeeper/server/ephemeral_count.h"

#include "registry/pages.h"

namespace quorate::zookeeper {

void EphemeralCount::follow(std::span<const registry::Recorded> changes,
                            const registry::Tree& tree) {
    if (!paths_) return;
    for (const registry::Recorded& change : changes) {
        if (change.what == registry::Recorded::What::removed) paths_->erase(change.path);
        if (change.what != registry::Recorded::What::created) continue;
        // The znode may have been deleted and recreated since this change, so that `tree` shows its
        // successor. The later records in `changes` then correct `paths_`.
        const registry::Node* node = tree.find(change.path);
        if (node != nullptr && node->session != 0) paths_->insert(change.path);
    }
}

std::size_t EphemeralCount::of(const registry::Tree& tree) {
    if (paths_) return paths_->size();
    auto& paths = paths_.emplace();
    const registry::PageRequest all{.path = "/", .levels = registry::max_depth};
    registry::read_page(tree, all, [&](const std::string& path, const registry::Node& node) {
        if (node.session != 0) paths.insert(path);
    });
    return paths.size();
}

}  // namespace quorate::zookeeper
