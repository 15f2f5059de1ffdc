// An id that nobody else draws: 128 random bits, and never the id that stands for nobody.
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
