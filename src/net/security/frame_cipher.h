// Seals the frames of one connection by a cipher of OpenSSL's, which takes less than half the time
// of the boxes that CURVE has for them: AES-256-GCM where the processor is known to have
// instructions for it, else ChaCha20-Poly1305.
//
// Frames are counted at both ends, and a frame's place is part of its seal: none can be left out,
// repeated or moved without being noticed. A key serves one direction of one connection.
//
//   const std::string_view name = FrameCipher::choose(theirs, FrameCipher::names());
//   const auto cipher = FrameCipher::to_seal(name, connection_key);   // the other end: to_open()
//   if (cipher) cipher->seal_frame(frame, proof, bytes);
//
// One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "net/security/secret_key.h"

struct evp_cipher_ctx_st;

namespace quorate::net {

class FrameCipher {
public:
    using Names = std::span<const std::string_view>;
    /// Those that are fast on this machine, the fastest first. None: this build has no OpenSSL, or
    /// the system's allows none. The first call takes milliseconds.
    static Names names();
    /// The first one of ours that is also named in `theirs`, with spaces between; empty: none is.
    static std::string_view choose(std::string_view theirs, Names ours);
    /// The key comes from the one that both ends of the connection have agreed on. Null: there is
    /// no such cipher here.
    static std::unique_ptr<FrameCipher> to_seal(std::string_view name,
                                                const SecretKey& connection_key);
    static std::unique_ptr<FrameCipher> to_open(std::string_view name,
                                                const SecretKey& connection_key);

    /// Appends the frame as it is sent, with its header.
    void seal_frame(std::string_view frame, std::string_view proof, std::string& into);
    /// The same in steps, as zmtp::Mechanism describes. `text_bytes` includes the proof.
    void begin_seal(std::size_t text_bytes, std::string& into);
    void seal_appended(std::string& into);
    void end_seal(std::string& into);
    /// Decrypts the start of the frame that unseal_frame() gets next.
    void unseal_arrived(std::span<char> arrived);
    /// What was sealed, without the header: the frame and the proof, in place. Nothing: it is
    /// forged, or out of its order.
    std::optional<std::span<char>> unseal_frame(std::span<char> sealed);

private:
    using Context = std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)>;
    explicit FrameCipher(Context context) : context_(std::move(context)) {}
    static std::unique_ptr<FrameCipher> make(std::string_view name, const SecretKey& connection_key,
                                             bool seals);
    bool begin_next();
    void process(std::span<char> buffer);

    Context context_;
    [[maybe_unused]] std::uint64_t count_ = 0;  ///< of frames so far
    // The current frame, as offsets into the caller's buffer:
    [[maybe_unused]] std::size_t tag_at_ = 0;
    [[maybe_unused]] std::size_t done_ = 0;  ///< the end of what was processed; 0: not begun
    [[maybe_unused]] bool failed_ = false;   ///< OpenSSL has rejected a step
};

}  // namespace quorate::net
