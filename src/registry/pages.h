// Paginated reads of a subtree. Nodes are listed in pre-order, with siblings sorted by name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "registry/tree.h"

namespace quorate::registry {

struct PageRequest {
    std::string_view path;
    std::uint32_t levels = 0;  ///< The number of levels to list below `path`.
    /// The path after which to resume, if any. That node need not exist any more.
    std::string_view after = {};
    std::size_t most_nodes = SIZE_MAX;
    /// The limit on the page's total data size. The first node is included even if it exceeds the
    /// limit.
    std::size_t most_bytes = SIZE_MAX;
};

/// Calls `found` with each node of the page and its path. Returns true if more nodes follow.
/// Returns false after the last page, if `wanted.path` does not exist, or if a non-empty
/// `wanted.after` does not start with `wanted.path`.
bool read_page(const Tree& tree, const PageRequest& wanted,
               const std::function<void(const std::string& path, const Node& node)>& found);

}  // namespace quorate::registry
