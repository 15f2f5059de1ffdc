#include "net/security/box_stream.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace quorate::net {

namespace {
constexpr std::size_t salsa_block_bytes = 64;
/// The key stream starts with the Poly1305 key; the text is encrypted with the bytes after it.
constexpr std::size_t mac_key_bytes = crypto_onetimeauth_poly1305_KEYBYTES;
}  // namespace

BoxStream::BoxStream(const Nonce& nonce, const SecretKey& key) : nonce_(nonce), key_(key) {
    std::array<unsigned char, mac_key_bytes> mac_key{};
    crypto_stream_xsalsa20(mac_key.data(), mac_key.size(), nonce_.data(), key_.bytes.data());
    crypto_onetimeauth_poly1305_init(&authenticator_, mac_key.data());
    sodium_memzero(mac_key.data(), mac_key.size());
}

void BoxStream::encrypt(std::span<char> piece) {
    apply_key_stream(piece);
    authenticate(piece);
}

void BoxStream::decrypt(std::span<char> piece) {
    authenticate(piece);
    apply_key_stream(piece);
}

BoxStream::Mac BoxStream::finish() {
    Mac mac{};
    crypto_onetimeauth_poly1305_final(&authenticator_, mac.data());
    return mac;
}

void BoxStream::authenticate(std::span<const char> ciphertext) {
    crypto_onetimeauth_poly1305_update(&authenticator_,
                                       reinterpret_cast<const unsigned char*>(ciphertext.data()),
                                       ciphertext.size());
}

void BoxStream::apply_key_stream(std::span<char> piece) {
    const auto apply = [this](unsigned char* text, std::size_t bytes) {
        const std::uint64_t block = (mac_key_bytes + done_) / salsa_block_bytes;
        crypto_stream_xsalsa20_xor_ic(text, text, bytes, nonce_.data(), block, key_.bytes.data());
    };
    // libsodium can only start at a block boundary, so finish a partly used block separately.
    const std::size_t used = (mac_key_bytes + done_) % salsa_block_bytes;
    if (used > 0 && !piece.empty()) {
        const std::size_t bytes = std::min(salsa_block_bytes - used, piece.size());
        std::array<unsigned char, salsa_block_bytes> block{};
        std::memcpy(block.data() + used, piece.data(), bytes);
        apply(block.data(), block.size());
        std::memcpy(piece.data(), block.data() + used, bytes);
        sodium_memzero(block.data(), block.size());
        done_ += bytes;
        piece = piece.subspan(bytes);
    }
    if (piece.empty()) return;
    apply(reinterpret_cast<unsigned char*>(piece.data()), piece.size());
    done_ += piece.size();
}

}  // namespace quorate::net
