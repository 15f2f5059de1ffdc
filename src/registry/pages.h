// Paginated reads of subtrees. Nodes are listed in pre-order, with siblings sorted by name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "registry/tree.h"

namespace quorate::registry {

inline constexpr std::uint32_t all_data = UINT32_MAX;

/// One of the subtrees of a read.
struct Subtree {
    std::string path;
    std::uint32_t levels = 0;                 ///< The number of levels to list below `path`.
    std::uint32_t max_data_bytes = all_data;  ///< How much of each node's data is wanted.
};

struct SubtreesRequest {
    std::span<const Subtree> subtrees;
    /// The path in the first subtree after which to resume, if any. That node need not exist any
    /// more. The subtree yields no nodes if this does not start with its path.
    std::string_view after = {};
    std::size_t max_nodes = SIZE_MAX;
    /// The limit on the page's wanted data. The first node is included even if it exceeds it.
    std::size_t max_bytes = SIZE_MAX;
};

struct PageEnd {
    std::uint32_t finished = 0;  ///< The number of subtrees that are complete or do not exist.
    bool more = false;           ///< True if the page ends inside the next subtree.

    bool operator==(const PageEnd&) const = default;
};

/// Receives a node, its path, and the wanted part of its data.
using FoundNode =
    std::function<void(const std::string& path, const Node& node, std::string_view data)>;

/// Fills one page from the subtrees in turn, and calls `found` with each of its nodes.
PageEnd read_subtrees(const Tree& tree, const SubtreesRequest& wanted, const FoundNode& found);

}  // namespace quorate::registry
