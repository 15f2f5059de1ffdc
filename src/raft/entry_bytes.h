// What an entry counts for in the bounds of a leader's log and pipelines.
#pragma once

#include <cstddef>

#include "raft/types.h"

namespace quorate::raft {

/// Its data and the entry itself. That is not sizeof(Entry), so that a leader decides alike, and a
/// seed of the simulator tells the same story, on every machine.
inline std::size_t counted_bytes(const Entry& entry) {
    constexpr std::size_t itself = 72;
    static_assert(sizeof(Entry) <= itself);
    return itself + entry.data.size();
}

}  // namespace quorate::raft
