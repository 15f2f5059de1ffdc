// A node's metadata at one point in time, the equivalent of ZooKeeper's Stat.
#pragma once

#include <cstdint>

#include "registry/node.h"

namespace quorate::registry {

struct Stat {
    std::uint64_t created_at = 0;
    std::uint64_t changed_at = 0;
    std::uint64_t children_at = 0;
    std::int64_t created_ms = 0;
    std::int64_t changed_ms = 0;
    std::uint32_t version = 0;
    std::uint32_t children_version = 0;  ///< The number of child creations and removals.
    std::uint32_t access_version = 0;
    std::uint64_t session = 0;  ///< The owning session, or 0 if the node has no owner.
    std::uint32_t data_bytes = 0;
    std::uint32_t children = 0;
};

inline Stat stat_of(const Node& node) {
    const std::size_t children = node.children.size();
    return {.created_at = node.created_at,
            .changed_at = node.changed_at,
            .children_at = node.children_at,
            .created_ms = node.created_ms,
            .changed_ms = node.changed_ms,
            .version = node.version,
            // There were `children_ever` creations and `children_ever - children` removals.
            // The version is their sum.
            .children_version = static_cast<std::uint32_t>(2 * node.children_ever - children),
            .access_version = node.access_version,
            .session = node.session,
            .data_bytes = static_cast<std::uint32_t>(node.data ? view(node.data).size() : 0),
            .children = static_cast<std::uint32_t>(children)};
}

}  // namespace quorate::registry
