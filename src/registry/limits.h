// How much a tree may hold: the same at all members, as each applies the same changes.
// docs/reference/limits.md names them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quorate::registry {

/// Of a node, where the group goes by level 1 of the protocol.
inline constexpr std::size_t max_data_bytes_of_level_1 = 1'000'000;
inline constexpr std::size_t max_data_bytes = 16 << 20;  ///< of a node
inline constexpr std::size_t max_children = 1 << 20;     ///< of a node
inline constexpr std::size_t max_access_entries = 64;    ///< of a node
inline constexpr std::size_t max_identity_bytes = 1024;
inline constexpr std::uint64_t max_nodes = 10'000'000;
inline constexpr std::uint64_t max_image_bytes = std::uint64_t{4} << 30;  ///< of all, as written

}  // namespace quorate::registry
