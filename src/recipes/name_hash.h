#pragma once

#include <cstdint>
#include <string_view>

namespace quorate::recipes {

/// Returns the FNV-1a hash of `text`. It must never change, because members on any machine and of
/// any version must agree on it.
inline std::uint64_t hash_of(std::string_view text) {
    std::uint64_t hash = 0xCBF29CE484222325;
    for (const char each : text) {
        hash = (hash ^ static_cast<unsigned char>(each)) * 0x100000001B3;
    }
    return hash;
}

}  // namespace quorate::recipes
