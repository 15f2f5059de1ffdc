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

inline constexpr std::uint32_t all_data = UINT32_MAX;

/// One of the subtrees of a read.
struct Subtree {
    std::string path;
    std::uint32_t levels = 0;
    std::uint32_t max_data_bytes = all_data;  ///< How much of each node's data is wanted.
};

struct SubtreesRequest {
    std::span<const Subtree> subtrees;
    std::string_view after = {};  ///< As in PageRequest. It applies to the first subtree.
    std::size_t max_nodes = SIZE_MAX;
    std::size_t max_bytes = SIZE_MAX;  ///< Only the wanted data counts.
};

struct PageEnd {
    std::uint32_t finished = 0;  ///< The number of subtrees that are complete or do not exist.
    bool more = false;           ///< True if the page ends inside the next subtree.

    bool operator==(const PageEnd&) const = default;
};

/// Receives a node, its path, and the wanted part of its data.
using FoundNode =
    std::function<void(const std::string& path, const Node& node, std::string_view data)>;

/// Like read_page(), but fills one page from several subtrees in turn.
PageEnd read_subtrees(const Tree& tree, const SubtreesRequest& wanted, const FoundNode& found);

}  // namespace quorate::registry
