// Implements the CURVE security mechanism (CurveZMQ, https://rfc.zeromq.org/spec/26/), compatible
// with libzmq. In the handshake, both sides prove that they hold their long-term keys and agree on
// a session key, which encrypts every frame of that connection. The dialler must know the
// listener's public key in advance. Two members also negotiate a faster cipher for frames inside
// the encrypted handshake (frame_cipher.h), and use it if both support it. They
// negotiate salted nonces (nonce_salt.h) in the same way.
//
// Each object serves one connection and is not thread-safe.
#pragma once

#include <functional>
#include <optional>

#include "net/security/curve.h"
#include "net/security/frame_cipher.h"
#include "net/security/key_fingerprint.h"
#include "net/transport/zmtp.h"

namespace quorate::net {

/// The session key of one connection. Messages are numbered in each direction, so the receiver
/// detects any that are dropped or replayed. The two directions use different nonce prefixes, so a
/// message that is reflected back to its sender is rejected too.
class ConnectionKey {
public:
    ConnectionKey();
    ~ConnectionKey();
    ConnectionKey(const ConnectionKey&) = delete;
    ConnectionKey& operator=(const ConnectionKey&) = delete;

    /// Returns this side's ephemeral public key, which is generated for this connection.
    const PublicKey& ephemeral_public_key() const { return public_key_; }
    const SecretKey& ephemeral_secret_key() const { return secret_; }
    void agree(const PublicKey& peer_ephemeral_key);
    const SecretKey& shared() const { return shared_; }
    /// Makes the upper half of each frame's number a salt. The key's byte limit keeps the sequence
    /// number within the lower half.
    void use_salt() { salt_.emplace(); }

    /// Appends the next sequence number and the encrypted `text` to `into`. `purpose` is the nonce
    /// prefix.
    void seal(std::string_view purpose, std::string_view text, std::string& into);
    /// Decrypts the output of seal(). Returns nullopt if it is forged or out of order.
    std::optional<std::string> unseal(std::string_view purpose, std::string_view sealed);

    void seal_frame(zmtp::FrameParts frame, std::string_view proof, std::string& into);
    std::optional<std::span<char>> unseal_frame(std::span<char> sealed);
    /// Incremental versions of seal_frame() and unseal_frame(), with the same contract as in
    /// FrameCipher.
    void begin_seal(std::size_t text_bytes, std::string& into);
    void seal_appended(std::string& into);
    void end_seal(std::string& into);
    void unseal_arrived(std::span<char> arrived);

    /// Consumes and returns the next outgoing sequence number. It is needed for HELLO, which is
    /// numbered like other messages but is encrypted before the session key exists.
    std::uint64_t count() { return ++last_sent_; }
    /// Returns true, and records `number`, if it is the peer's next sequence number. The peer's
    /// first message may have any number except 0.
    bool follows(std::uint64_t number);

private:
    struct LongFrame;
    std::string append_frame_head(std::size_t text_bytes, std::string& into);
    std::optional<std::span<char>> finish_unseal(std::span<char> sealed);
    bool frame_follows(std::uint64_t number) {
        return follows(salt_ ? number & NonceSalt::lower_half : number);
    }

    PublicKey public_key_;
    SecretKey secret_;
    SecretKey shared_;
    std::uint64_t last_sent_ = 0;
    std::uint64_t last_received_ = 0;
    std::optional<NonceSalt> salt_;
    std::unique_ptr<LongFrame> long_frame_;  ///< null unless a frame is partly processed
};

class CurveDialler final : public zmtp::Mechanism {
public:
    /// The number of bytes that one session key may encrypt. An AES-GCM key must be replaced before
    /// 2^38 bytes.
    static constexpr std::uint64_t max_bytes_per_key = std::uint64_t{1} << 37;

    /// `server` is the listener's public key; the handshake succeeds only if the listener holds the
    /// matching secret key. `own` must outlive this object.
    CurveDialler(const Curve& own, const PublicKey& server,
                 FrameCipher::Names ciphers = FrameCipher::names(),
                 std::uint64_t most_bytes = max_bytes_per_key)
        : own_(own), server_(server), ciphers_(ciphers), most_bytes_(most_bytes) {}

    std::string_view name() const override { return "CURVE"; }
    std::string begin() override;
    State take(std::string_view command, std::string& answer) override;
    bool seals() const override { return true; }
    void seal(zmtp::FrameParts frame, std::string& into) override;
    void begin_seal(std::size_t frame_bytes, std::string& into) override;
    void seal_appended(std::string& into) override;
    void end_seal(std::string& into) override;
    bool needs_new_key() const override { return sealed_bytes_ >= most_bytes_; }

private:
    bool take_welcome(std::string_view command, std::string& answer);

    const Curve& own_;
    const PublicKey server_;
    const FrameCipher::Names ciphers_;
    const std::uint64_t most_bytes_;
    std::uint64_t sealed_bytes_ = 0;
    std::size_t begun_at_ = 0;          ///< where begin_seal() started in the caller's buffer
    std::optional<ConnectionKey> key_;  ///< generated once the peer's greeting has arrived
    /// The negotiated cipher; null if frames use CURVE boxes
    std::unique_ptr<FrameCipher> cipher_;
    bool welcome_ = false;
};

class CurveListener final : public zmtp::Mechanism {
public:
    using IsAuthorized = std::function<bool(const PublicKey&)>;
    /// `own` and `lets_in` are used only until the handshake is complete.
    CurveListener(const Curve& own, IsAuthorized lets_in,
                  FrameCipher::Names ciphers = FrameCipher::names())
        : own_(own), lets_in_(std::move(lets_in)), ciphers_(ciphers) {}

    std::string_view name() const override { return "CURVE"; }
    std::string filler() const override { return make_fingerprint(own_.public_key()); }
    std::string begin() override { return {}; }
    State take(std::string_view command, std::string& answer) override;
    bool seals() const override { return true; }
    std::optional<std::span<char>> unseal(std::span<char> bytes) override {
        return cipher_ ? cipher_->unseal_frame(bytes) : key_->unseal_frame(bytes);
    }
    void unseal_arrived(std::span<char> arrived) override {
        cipher_ ? cipher_->unseal_arrived(arrived) : key_->unseal_arrived(arrived);
    }
    /// Returns the dialler's long-term public key. Valid once the dialler has proven that it holds
    /// the key.
    const PublicKey& sender() const { return sender_; }

private:
    bool take_hello(std::string_view command, std::string& answer);
    State take_initiate(std::string_view command, std::string& answer);

    const Curve& own_;
    const IsAuthorized lets_in_;
    const FrameCipher::Names ciphers_;
    std::optional<ConnectionKey> key_;  ///< generated once a valid HELLO has arrived
    /// The negotiated cipher; null if frames use CURVE boxes
    std::unique_ptr<FrameCipher> cipher_;
    PublicKey peer_ephemeral_key_;
    std::string cookie_;  ///< random bytes that the dialler must echo in INITIATE
    PublicKey sender_;
};

}  // namespace quorate::net
