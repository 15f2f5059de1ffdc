// Reads and writes 32-bit and 64-bit little-endian integers at any alignment.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

namespace quorate::base {

inline void store_le64(char* at, std::uint64_t value) {
    if constexpr (std::endian::native == std::endian::big) value = __builtin_bswap64(value);
    std::memcpy(at, &value, sizeof value);
}

inline std::uint64_t load_le64(const char* at) {
    std::uint64_t value = 0;
    std::memcpy(&value, at, sizeof value);
    return std::endian::native == std::endian::big ? __builtin_bswap64(value) : value;
}

inline void store_le32(char* at, std::uint32_t value) {
    if constexpr (std::endian::native == std::endian::big) value = __builtin_bswap32(value);
    std::memcpy(at, &value, sizeof value);
}

inline std::uint32_t load_le32(const char* at) {
    std::uint32_t value = 0;
    std::memcpy(&value, at, sizeof value);
    return std::endian::native == std::endian::big ? __builtin_bswap32(value) : value;
}

}  // namespace quorate::base
