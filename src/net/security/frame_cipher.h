// Encrypts the frames of one connection with an OpenSSL cipher, which takes less than half the time
// of CURVE's own boxes. The cipher is AES-256-GCM if both ends' processors are known to have AES
// instructions, and ChaCha20-Poly1305 otherwise, provided that OpenSSL allows it at both ends.
//
// Both ends count frames and use the count as the nonce, so the receiver detects any frame that is
// dropped, replayed or reordered. Each key serves one direction of one connection. A frame is
// the tag and the ciphertext. If both ends support it, the 8 bytes of a salt (nonce_salt.h) precede
// them.
//
//   const std::string_view name = FrameCipher::choose(theirs, FrameCipher::names());
//   const auto cipher = FrameCipher::make(name, connection_key, true, FrameCipher::Use::seal);
//   if (cipher) cipher->seal_frame(frame, proof, bytes);
//
// Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "net/security/nonce_salt.h"
#include "net/security/secret_key.h"
#include "net/transport/zmtp.h"

struct evp_cipher_ctx_st;

namespace quorate::net {

class FrameCipher {
public:
    using Names = std::span<const std::string_view>;
    /// Returns the ciphers that are fast on this machine, fastest first. The list is empty if the
    /// build has no OpenSSL or the system's OpenSSL allows neither cipher. The first call takes
    /// milliseconds.
    static Names names();
    /// Returns the first name in `ours` that also appears in the space-separated list `theirs`, or
    /// an empty string if there is none.
    static std::string_view choose(std::string_view theirs, Names ours);
    enum class Use : bool { seal, open };
    /// Creates a cipher whose key is derived from the connection's session key. Returns null if the
    /// cipher `name` is not available.
    static std::unique_ptr<FrameCipher> make(std::string_view name, const SecretKey& connection_key,
                                             bool is_salted, Use use);

    /// Encrypts `frame` followed by `proof`, and appends the result to `into` with its ZMTP header.
    /// `proof` shows that the sender knows the deployment's token (curve.h).
    void seal_frame(zmtp::FrameParts frame, std::string_view proof, std::string& into);
    /// Incremental version of seal_frame(); see zmtp::Mechanism. `text_bytes` includes the proof.
    void begin_seal(std::size_t text_bytes, std::string& into);
    void seal_appended(std::string& into);
    void end_seal(std::string& into);
    /// Decrypts the part of a frame that has arrived so far. unseal_frame() later completes the
    /// frame.
    void unseal_arrived(std::span<char> arrived);
    /// Decrypts `sealed`, which excludes the ZMTP header, in place. Returns the frame followed by
    /// the proof, or nullopt if the frame is forged or out of order.
    std::optional<std::span<char>> unseal_frame(std::span<char> sealed);

private:
    using Context = std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)>;
    FrameCipher(Context context, bool is_salted)
        : context_(std::move(context)), salt_bytes_(is_salted ? sizeof(std::uint64_t) : 0) {}
    bool begin_next(const char* salt);
    void process(std::span<char> buffer);

    Context context_;
    const std::size_t salt_bytes_;  ///< 8 keeps the plaintext aligned; 0 without a salt
    NonceSalt salt_;
    std::uint64_t count_ = 0;  ///< the number of frames completed
    // The state of the current frame. Positions are offsets into the caller's buffer.
    std::size_t tag_at_ = 0;
    /// The end of the processed bytes. When decrypting, it is 0 between frames.
    std::size_t done_ = 0;
    bool failed_ = false;  ///< true if an OpenSSL call has failed
};

}  // namespace quorate::net
