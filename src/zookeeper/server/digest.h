// The digests by which ZooKeeper knows users: pure, and not meant for anything new, as SHA-1 is
// weak.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::zookeeper {

/// Implemented here because OpenSSL is an optional dependency and libsodium has no SHA-1.
std::array<std::uint8_t, 20> sha1(std::string_view bytes);

/// Of "ann:secret", what stands in access lists: "ann:", and base64 of the whole's SHA-1.
std::string user_digest(std::string_view user_and_password);

}  // namespace quorate::zookeeper
