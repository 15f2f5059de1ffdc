// Generates a random 128-bit id. The lowest bit is always set, so the result is never the null id.
#pragma once

#include <cstdint>
#include <random>

#include "quorate/id.h"

namespace quorate::ensemble {

inline MemberId random_id() {
    std::random_device random;
    const auto next = [&] { return (std::uint64_t{random()} << 32) | random(); };
    const std::uint64_t high = next();
    return {high, next() | 1};
}

}  // namespace quorate::ensemble
