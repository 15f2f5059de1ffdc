// CURVE (CurveZMQ, https://rfc.zeromq.org/spec/26/), as libzmq speaks it: both sides of a
// connection prove that they hold their keys, and agree on one for this connection alone, by which
// every frame is sealed. Whoever dials knows the key of the other side beforehand. Two members tell
// each other in their boxes which faster ciphers they have (frame_cipher.h), and use one that both
// have.
//
// One connection each; one thread.
#pragma once

#include <functional>
#include <optional>

#include "net/security/curve.h"
#include "net/security/frame_cipher.h"
#include "net/transport/zmtp.h"

namespace quorate::net {

/// Agreed on for one connection. Frames are numbered in each direction: none can be left out,
/// repeated or sent back without being noticed.
class ConnectionKey {
public:
    ConnectionKey();
    ~ConnectionKey();
    ConnectionKey(const ConnectionKey&) = delete;
    ConnectionKey& operator=(const ConnectionKey&) = delete;

    /// This side's half, drawn for this connection.
    const PublicKey& own_half() const { return public_key_; }
    const SecretKey& secret_half() const { return secret_; }
    void agree(const PublicKey& their_half);
    const SecretKey& shared() const { return shared_; }

    /// Appends the number and the sealed text.
    void seal(std::string_view purpose, std::string_view text, std::string& into);
    /// Of what seal() has appended. Nothing: it is forged, or out of its order.
    std::optional<std::string> unseal(std::string_view purpose, std::string_view sealed);

    void seal_frame(std::string_view frame, std::string_view proof, std::string& into);
    std::optional<std::span<char>> unseal_frame(std::span<char> sealed);
    /// The same in steps, as FrameCipher has them.
    void begin_seal(std::size_t text_bytes, std::string& into);
    void seal_appended(std::string& into);
    void end_seal(std::string& into);
    void unseal_arrived(std::span<char> arrived);

    /// A number for what this side says by another key.
    std::uint64_t count() { return ++said_; }
    /// Whether the other side's number is the next one.
    bool follows(std::uint64_t number);

private:
    struct LongFrame;
    std::string append_frame_head(std::size_t text_bytes, std::string& into);
    std::optional<std::span<char>> finish_unseal(std::span<char> sealed);

    PublicKey public_key_;
    SecretKey secret_;
    SecretKey shared_;
    std::uint64_t said_ = 0;
    std::uint64_t heard_ = 0;
    std::unique_ptr<LongFrame> long_frame_;  ///< null unless a frame is partly processed
};

class CurveDialler final : public zmtp::Mechanism {
public:
    /// What one key may seal: AES-GCM's is to be another one before 2^38 bytes.
    static constexpr std::uint64_t most_sealed = std::uint64_t{1} << 37;

    /// Talks to nobody but the holder of `server`. `own` must outlive it.
    CurveDialler(const Curve& own, const PublicKey& server,
                 FrameCipher::Names ciphers = FrameCipher::names(),
                 std::uint64_t most_bytes = most_sealed)
        : own_(own), server_(server), ciphers_(ciphers), most_bytes_(most_bytes) {}

    std::string_view name() const override { return "CURVE"; }
    std::string begin() override;
    Step take(std::string_view command, std::string& answer) override;
    bool seals() const override { return true; }
    void seal(std::string_view frame, std::string& into) override;
    void begin_seal(std::size_t frame_bytes, std::string& into) override;
    void seal_appended(std::string& into) override;
    void end_seal(std::string& into) override;
    bool is_worn_out() const override { return sealed_bytes_ >= most_bytes_; }

private:
    bool take_welcome(std::string_view command, std::string& answer);

    const Curve& own_;
    const PublicKey server_;
    const FrameCipher::Names ciphers_;
    const std::uint64_t most_bytes_;
    std::uint64_t sealed_bytes_ = 0;
    std::size_t begun_at_ = 0;             ///< where begin_seal() started in the caller's buffer
    std::optional<ConnectionKey> key_;     ///< drawn for whoever answers
    std::unique_ptr<FrameCipher> cipher_;  ///< one that both sides have
    bool welcome_ = false;
};

class CurveListener final : public zmtp::Mechanism {
public:
    using LetsIn = std::function<bool(const PublicKey&)>;
    /// `own` and `lets_in` are used until both sides have come to terms, and no longer.
    CurveListener(const Curve& own, LetsIn lets_in,
                  FrameCipher::Names ciphers = FrameCipher::names())
        : own_(own), lets_in_(std::move(lets_in)), ciphers_(ciphers) {}

    std::string_view name() const override { return "CURVE"; }
    std::string begin() override { return {}; }
    Step take(std::string_view command, std::string& answer) override;
    bool seals() const override { return true; }
    std::optional<std::span<char>> unseal(std::span<char> bytes) override {
        return cipher_ ? cipher_->unseal_frame(bytes) : key_->unseal_frame(bytes);
    }
    void unseal_arrived(std::span<char> arrived) override {
        cipher_ ? cipher_->unseal_arrived(arrived) : key_->unseal_arrived(arrived);
    }
    /// Who dialled, once it has proven that.
    const PublicKey& sender() const { return sender_; }

private:
    bool take_hello(std::string_view command, std::string& answer);
    Step take_initiate(std::string_view command, std::string& answer);

    const Curve& own_;
    const LetsIn lets_in_;
    const FrameCipher::Names ciphers_;
    std::optional<ConnectionKey> key_;     ///< drawn for whoever says something
    std::unique_ptr<FrameCipher> cipher_;  ///< one that both sides have
    PublicKey their_half_;
    std::string cookie_;  ///< what the other side has to bring back
    PublicKey sender_;
};

}  // namespace quorate::net
