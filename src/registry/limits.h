// The size limits of a registry. They must be the same on all members, because every member must
// accept or reject the same changes. They are documented in docs/reference/limits.md.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quorate::registry {

/// The limit on one node's data while the group uses protocol level 1 (docs/internals/protocol.md,
/// Levels and formats).
inline constexpr std::size_t max_data_bytes_of_level_1 = 1'000'000;
/// The limit on one node's data from protocol level 2 on.
inline constexpr std::size_t max_data_bytes = 16 << 20;
inline constexpr std::size_t max_children = 1 << 20;   ///< The limit on one node's children.
inline constexpr std::size_t max_access_entries = 64;  ///< The limit on one ACL's entries.
inline constexpr std::size_t max_identity_bytes = 1024;
/// The greatest number that can be appended to the name of a sequential node. It must fit in ten
/// digits, because clients sort sequential nodes by the last ten digits of their names.
inline constexpr std::uint64_t max_sequence_number = 9'999'999'999;
inline constexpr std::uint64_t max_nodes = 10'000'000;
/// The default limit on the encoded size of the whole tree (see image.h).
inline constexpr std::uint64_t max_image_bytes = std::uint64_t{4} << 30;

}  // namespace quorate::registry
