// Computes the password hashes of ZooKeeper's digest authentication scheme. The functions are pure.
// SHA-1 is weak, so do not use them for anything new.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::zookeeper {

/// Returns the SHA-1 hash of `bytes`. It is implemented here because OpenSSL is an optional
/// dependency and libsodium has no SHA-1.
std::array<std::uint8_t, 20> sha1(std::string_view bytes);

/// Returns the id that represents a user in ACLs. For "ann:secret", the id is "ann:" followed by
/// the base64 of the SHA-1 of "ann:secret".
std::string user_digest(std::string_view user_and_password);

}  // namespace quorate::zookeeper
