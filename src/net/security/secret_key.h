// 32 bytes that nobody else may know: wiped at their end. A value; any thread.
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
