// Defines the order of a mirror's blocks (quorate/mirror.h).
#pragma once

#include <compare>
#include <cstdint>

#include "quorate/events.h"

namespace quorate::base {

/// A newer block has a greater version. The default value precedes every block.
struct BlockVersion {
    FencingToken token;
    std::uint64_t sequence = 0;
    auto operator<=>(const BlockVersion&) const = default;
};

}  // namespace quorate::base
