// Defines an entry's size for the purpose of the leader's byte limits, such as those on uncommitted
// entries and on data in flight.
#pragma once

#include <cstddef>

#include "raft/types.h"

namespace quorate::raft {

/// Returns the size of the entry's data plus a fixed overhead. The overhead is a constant rather
/// than sizeof(Entry), so that leaders and seeded simulations behave identically on every platform.
inline std::size_t counted_bytes(const Entry& entry) {
    constexpr std::size_t itself = 72;
    static_assert(sizeof(Entry) <= itself);
    return itself + entry.data.size();
}

}  // namespace quorate::raft
