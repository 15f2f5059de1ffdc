// One side of a CURVE handshake (https://rfc.zeromq.org/spec/26/) that builds correctly encrypted
// commands with arbitrary contents. The command layout is implemented independently of
// src/net/security/curve_mechanism.cpp, so that a misreading of the specification in either shows
// up. The encryption code is shared.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/security/curve_mechanism.h"

namespace quorate::fuzz {

struct LongTermKeys {
    LongTermKeys() { crypto_box_keypair(open.bytes.data(), secret.bytes.data()); }
    net::PublicKey open;
    net::SecretKey secret;
};

inline std::string_view text_of(const net::PublicKey& key) {
    return {reinterpret_cast<const char*>(key.bytes.data()), key.bytes.size()};
}

class CurveWords {
public:
    CurveWords(const LongTermKeys& own, const net::PublicKey& other) : own_(own), other_(other) {}

    // ---- client side ----
    std::string hello();
    /// Processes the server's WELCOME. Returns false if it is malformed or cannot be decrypted.
    bool take_welcome(std::string_view command);
    /// Returns the plaintext of INITIATE: the long-term key, the vouch and the properties.
    std::string identity(std::string_view properties) const;
    static constexpr std::size_t proof_at = 48;  ///< offset of the 80-byte vouch in identity()
    std::string initiate(std::string_view identity);
    /// Decrypts READY and returns the server's properties, or nullopt if the command is invalid.
    std::optional<std::string> take_ready(std::string_view command);

    // ---- server side ----
    bool take_hello(std::string_view command);
    /// Returns a WELCOME command that carries `half` as the server's ephemeral public key.
    std::string welcome(std::string_view half, std::string_view cookie);
    /// Decrypts INITIATE and returns the client's properties, or nullopt if the command is invalid.
    std::optional<std::string> take_initiate(std::string_view command);
    std::string ready(std::string_view properties);

    net::ConnectionKey& key() { return key_; }

private:
    const LongTermKeys& own_;
    const net::PublicKey other_;
    net::ConnectionKey key_;
    net::PublicKey their_half_;
    std::string cookie_;
};

}  // namespace quorate::fuzz
