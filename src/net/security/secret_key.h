// Holds a 32-byte secret key, and wipes it from memory on destruction.
#pragma once

#include <sodium.h>

#include <array>

namespace quorate::net {

struct SecretKey {
    SecretKey() = default;
    SecretKey(const SecretKey&) = delete;
    SecretKey& operator=(const SecretKey&) = delete;
    ~SecretKey() { sodium_memzero(bytes.data(), bytes.size()); }

    std::array<unsigned char, 32> bytes{};
};

}  // namespace quorate::net
