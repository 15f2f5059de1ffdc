// Defines an entry's size for the purpose of the leader's byte limits, such as those on uncommitted
// entries and on data in flight.
#pragma once

#include <cstddef>

#include "raft/types.h"

namespace quorate::raft {

/// Returns the size of `count` entries with `data_bytes` of data. The overhead is a constant rather
/// than sizeof(Entry), so that leaders and seeded simulations behave identically on every platform.
inline std::size_t counted_bytes(std::size_t count, std::size_t data_bytes) {
    constexpr std::size_t overhead = 72;
    return count * overhead + data_bytes;
}

inline std::size_t counted_bytes(const Entry& entry) {
    return counted_bytes(1, entry.data.size());
}

}  // namespace quorate::raft
