// Encrypts or decrypts one CURVE box (XSalsa20-Poly1305) in pieces. libsodium's crypto_box
// functions take a whole message, which for a long frame would block the worker; this class
// produces the same bytes from libsodium's incremental primitives.
//
// An instance handles one box in one direction, and is not thread-safe.
#pragma once

#include <sodium.h>

#include <array>
#include <span>

#include "net/security/secret_key.h"

namespace quorate::net {

class BoxStream {
public:
    using Nonce = std::array<unsigned char, crypto_box_NONCEBYTES>;
    using Mac = std::array<unsigned char, crypto_box_MACBYTES>;

    /// `key` comes from crypto_box_beforenm(), and must outlive the stream.
    BoxStream(const Nonce& nonce, const SecretKey& key);
    ~BoxStream() { sodium_memzero(&authenticator_, sizeof authenticator_); }
    BoxStream(const BoxStream&) = delete;
    BoxStream& operator=(const BoxStream&) = delete;

    /// Encrypts the next piece in place.
    void encrypt(std::span<char> piece);
    /// Decrypts the next piece in place. The plaintext is unauthenticated until the caller has
    /// verified the MAC.
    void decrypt(std::span<char> piece);
    /// Returns the number of bytes processed so far.
    std::size_t done() const { return done_; }
    /// Returns the MAC of all pieces, and ends the stream.
    Mac finish();

private:
    void apply_key_stream(std::span<char> piece);
    void authenticate(std::span<const char> ciphertext);

    const Nonce nonce_;
    const SecretKey& key_;
    crypto_onetimeauth_poly1305_state authenticator_{};
    std::size_t done_ = 0;
};

}  // namespace quorate::net
