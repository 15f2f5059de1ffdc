// What somebody says by CURVE (https://rfc.zeromq.org/spec/26/) who holds keys and lies: commands
// that are sealed as they should be, around any text. They are put together apart from
// src/net/security/curve_mechanism.cpp, so that each shows what the other has misread; sealing is
// the same. One side of one connection.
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

    // ---- of the side that dials ----
    std::string hello();
    /// Nothing: it is not for this side.
    bool take_welcome(std::string_view command);
    /// What the other side is told of this one: its key, a proof of that, and properties.
    std::string identity(std::string_view properties) const;
    static constexpr std::size_t proof_at = 48;  ///< in there; 80 bytes
    std::string initiate(std::string_view identity);
    /// The other side's properties.
    std::optional<std::string> take_ready(std::string_view command);

    // ---- of the side that listens ----
    bool take_hello(std::string_view command);
    /// `half`: of the connection's key.
    std::string welcome(std::string_view half, std::string_view cookie);
    /// The other side's properties.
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
