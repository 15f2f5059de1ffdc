// Frames are encrypted with a negotiated cipher, or else with CURVE boxes. Every method gives the
// same guarantees.
#include <gtest/gtest.h>
#include <sodium.h>

#include "net/security/curve_mechanism.h"

namespace quorate::net {
namespace {

#if QUORATE_HAS_OPENSSL
constexpr bool has_openssl = true;
#else
constexpr bool has_openssl = false;
#endif

template <const char* name, bool is_salted>
struct ByCipher {
    static constexpr bool is_there = has_openssl;
    ByCipher() {
        SecretKey key;
        randombytes_buf(key.bytes.data(), key.bytes.size());
        sender = FrameCipher::make(name, key, is_salted, FrameCipher::Use::seal);
        receiver = FrameCipher::make(name, key, is_salted, FrameCipher::Use::open);
    }
    std::unique_ptr<FrameCipher> sender;
    std::unique_ptr<FrameCipher> receiver;
};
constexpr char aes[] = "AES-256-GCM";
constexpr char chacha[] = "ChaCha20-Poly1305";

template <bool is_salted>
struct ByBoxes {
    static constexpr bool is_there = true;
    ByBoxes() {
        sender->agree(receiver->ephemeral_public_key());
        receiver->agree(sender->ephemeral_public_key());
        if (!is_salted) return;
        sender->use_salt();
        receiver->use_salt();
    }
    std::unique_ptr<ConnectionKey> sender = std::make_unique<ConnectionKey>();
    std::unique_ptr<ConnectionKey> receiver = std::make_unique<ConnectionKey>();
};

template <class Way>
class SealedFrames : public testing::Test {
protected:
    void SetUp() override {
        if (!Way::is_there) GTEST_SKIP() << "this build has no OpenSSL";
    }
    /// Returns the encrypted frame without its length header.
    static std::string sealed(Way& way, std::string_view frame) {
        std::string bytes = "what waited before";
        const std::size_t before = bytes.size();
        const std::string_view parts[] = {
            frame.substr(0, frame.size() / 2), {}, frame.substr(frame.size() / 2)};
        way.sender->seal_frame(parts, "proof", bytes);
        return bytes.substr(before +
                            zmtp::read_header(std::string_view(bytes).substr(before))->length);
    }
    static std::optional<std::string> unsealed(Way& way, std::string bytes) {
        const auto text = way.receiver->unseal_frame(bytes);
        if (!text) return std::nullopt;
        return std::string(text->data(), text->size());
    }
    static std::string sealed_in_pieces(Way& way, std::string_view text, std::size_t piece) {
        std::string bytes;
        way.sender->begin_seal(text.size(), bytes);
        for (std::size_t at = 0; at < text.size(); at += piece) {
            way.sender->seal_appended(bytes);
            bytes += text.substr(at, piece);
        }
        way.sender->end_seal(bytes);
        return bytes.substr(zmtp::read_header(bytes)->length);
    }
    /// Decrypts `bytes` in chunks of `piece` bytes, in a buffer that may be reallocated as it
    /// grows. Returns the plaintext, or nullopt if the frame is rejected.
    static std::optional<std::string> unsealed_in_pieces(Way& way, std::string_view bytes,
                                                         std::size_t piece) {
        std::string arrived;
        for (std::size_t at = 0; at < bytes.size(); at += piece) {
            way.receiver->unseal_arrived(arrived);
            arrived += bytes.substr(at, piece);
        }
        return unsealed(way, std::move(arrived));
    }
};

using Ways = testing::Types<ByCipher<aes, true>, ByCipher<chacha, true>, ByBoxes<true>,
                            ByCipher<aes, false>, ByBoxes<false>>;
TYPED_TEST_SUITE(SealedFrames, Ways);

TYPED_TEST(SealedFrames, SurviveARoundTripAndHideThePlaintext) {
    TypeParam way;
    for (const std::size_t size : {0, 1, 15, 16, 63, 64, 300, 9000, 1 << 20}) {
        const std::string frame(size, 'x');
        const std::string bytes = this->sealed(way, frame);
        // A run shorter than 16 bytes could occur in the ciphertext by chance.
        EXPECT_EQ(bytes.find("xxxxxxxxxxxxxxxx"), std::string::npos);
        EXPECT_EQ(this->unsealed(way, bytes), frame + "proof");
    }
}

TYPED_TEST(SealedFrames, RejectAnyFlippedBitOrTruncation) {
    TypeParam way;
    const std::string bytes = this->sealed(way, "open breaker 7");
    for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
        std::string other = bytes;
        other[bit / 8] = static_cast<char>(other[bit / 8] ^ 1 << bit % 8);
        EXPECT_FALSE(this->unsealed(way, other)) << bit;
    }
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(this->unsealed(way, bytes.substr(0, size))) << size;
    }
    EXPECT_EQ(this->unsealed(way, bytes), "open breaker 7proof");
}

TYPED_TEST(SealedFrames, AreRejectedIfReplayedOutOfOrderOrFromAnotherConnection) {
    TypeParam way;
    TypeParam another;
    EXPECT_FALSE(this->unsealed(way, this->sealed(another, "first")));
    const std::string first = this->sealed(way, "same");
    const std::string second = this->sealed(way, "same");
    EXPECT_NE(first, second);
    EXPECT_TRUE(this->unsealed(way, first));
    EXPECT_FALSE(this->unsealed(way, first));
    const std::string third = this->sealed(way, "same");
    EXPECT_FALSE(this->unsealed(way, third));
    EXPECT_TRUE(this->unsealed(way, second));
    EXPECT_TRUE(this->unsealed(way, third));
}

/// Checks chunked encryption and decryption against the one-shot functions of older members.
TYPED_TEST(SealedFrames, ChunkedAndOneShotEncryptionInteroperate) {
    TypeParam way;
    std::string frame;
    for (int i = 0; frame.size() < 5000; ++i) frame += std::to_string(i);
    for (const std::size_t piece : {1, 7, 31, 32, 33, 64, 100, 1024, 4999, 9000}) {
        EXPECT_EQ(this->unsealed(way, this->sealed_in_pieces(way, frame, piece)), frame) << piece;
        EXPECT_EQ(this->unsealed_in_pieces(way, this->sealed(way, frame), piece), frame + "proof")
            << piece;
    }
}

TYPED_TEST(SealedFrames, RejectTamperingAndReplayWhenDecryptedInPieces) {
    TypeParam way;
    const std::string bytes = this->sealed(way, std::string(100, 'x'));
    for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
        std::string other = bytes;
        other[bit / 8] = static_cast<char>(other[bit / 8] ^ 1 << bit % 8);
        EXPECT_FALSE(this->unsealed_in_pieces(way, other, 40)) << bit;
    }
    EXPECT_FALSE(this->unsealed_in_pieces(way, bytes.substr(0, bytes.size() - 1), 40));
    EXPECT_TRUE(this->unsealed_in_pieces(way, bytes, 40));
    EXPECT_FALSE(this->unsealed_in_pieces(way, bytes, 40));
}

TEST(FrameCipher, ChoosesTheFastestCommonCipher) {
    const std::vector<std::string_view> both = {aes, chacha};
    const std::vector<std::string_view> one = {chacha};
    EXPECT_EQ(FrameCipher::choose("AES-256-GCM ChaCha20-Poly1305 ", both), aes);
    EXPECT_EQ(FrameCipher::choose("AES-256-GCM ChaCha20-Poly1305 ", one), chacha);
    EXPECT_EQ(FrameCipher::choose("ChaCha20-Poly1305 ", both), chacha);
    EXPECT_EQ(FrameCipher::choose("unheard-of ", both), "");
    EXPECT_EQ(FrameCipher::choose("AES-256-GCM-SIV ChaCha20-Poly1305", both), chacha);
    EXPECT_EQ(FrameCipher::choose("", both), "");
    EXPECT_EQ(FrameCipher::choose("AES-256-GCM ", {}), "");
}

TEST(FrameCipher, IsAvailableOnlyWithOpenSsl) {
    ASSERT_GE(sodium_init(), 0);
    EXPECT_EQ(FrameCipher::names().empty(), !has_openssl);
    for (const std::string_view name : FrameCipher::names()) {
        EXPECT_TRUE(FrameCipher::make(name, SecretKey(), true, FrameCipher::Use::seal)) << name;
    }
    EXPECT_FALSE(FrameCipher::make("", SecretKey(), true, FrameCipher::Use::seal));
    EXPECT_FALSE(FrameCipher::make("unheard-of", SecretKey(), true, FrameCipher::Use::seal));
}

}  // namespace
}  // namespace quorate::net
