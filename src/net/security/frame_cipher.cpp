#include "net/security/frame_cipher.h"

#if QUORATE_HAS_OPENSSL
#include <openssl/crypto.h>
#include <openssl/evp.h>
#endif
#include <sodium.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/little_endian.h"

namespace quorate::net {

namespace {

/// Returns whether `name` is an item of the space-separated list `words`.
bool is_among(std::string_view words, std::string_view name) {
    while (!words.empty()) {
        const std::string_view word = words.substr(0, words.find(' '));
        if (word == name) return true;
        words.remove_prefix(std::min(words.size(), word.size() + 1));
    }
    return false;
}

}  // namespace

std::string_view FrameCipher::choose(std::string_view theirs, Names ours) {
    const auto found =
        std::ranges::find_if(ours, [&](std::string_view each) { return is_among(theirs, each); });
    return found == ours.end() ? std::string_view() : *found;
}

void FrameCipher::seal_frame(zmtp::FrameParts frame, std::string_view proof, std::string& into) {
    begin_seal(zmtp::size_of(frame) + proof.size(), into);
    for (const std::string_view part : frame) into += part;
    into += proof;
    end_seal(into);
}

#if QUORATE_HAS_OPENSSL

namespace {

constexpr std::size_t tag_bytes = 16;

unsigned char* octets(char* text) {
    return reinterpret_cast<unsigned char*>(text);
}

constexpr std::string_view aes = "AES-256-GCM";
constexpr std::string_view chacha = "ChaCha20-Poly1305";

struct Cipher {
    std::string_view name;
    const EVP_CIPHER* found;  ///< null if the system's OpenSSL does not allow the cipher
};
/// Returns the ciphers, which are fetched once and never freed. OpenSSL's cleanup at exit is
/// disabled too, because a process may exit while its groups' threads are still opening
/// connections.
const std::array<Cipher, 2>& ciphers() {
    static const std::array<Cipher, 2> all = [] {
        OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
        const auto find = [](std::string_view name) {
            return Cipher{name, EVP_CIPHER_fetch(nullptr, name.data(), nullptr)};
        };
        return std::array{find(aes), find(chacha)};
    }();
    return all;
}

}  // namespace

FrameCipher::Names FrameCipher::names() {
    // This type has a trivial destructor, so the names stay valid for threads that are still
    // running while the process exits.
    struct Fast {
        std::array<std::string_view, 2> names;
        std::size_t count = 0;
    };
    static const Fast fast = [] {
        Fast found;
        for (const Cipher& each : ciphers()) {
            const bool is_slow = each.name == aes && crypto_aead_aes256gcm_is_available() == 0;
            if (each.found != nullptr && !is_slow) found.names[found.count++] = each.name;
        }
        return found;
    }();
    return Names(fast.names).first(fast.count);
}

std::unique_ptr<FrameCipher> FrameCipher::make(std::string_view name,
                                               const SecretKey& connection_key, bool is_salted,
                                               Use use) {
    const auto cipher = std::ranges::find(ciphers(), name, &Cipher::name);
    if (cipher == ciphers().end() || cipher->found == nullptr) return nullptr;
    // Derive a key for this cipher and direction only, because every frame counter starts at 1 and
    // a nonce must never repeat under one key.
    const std::string label = "quorate: frames of the side that dialled, " + std::string(name);
    SecretKey key;
    crypto_generichash(key.bytes.data(), key.bytes.size(),
                       reinterpret_cast<const unsigned char*>(label.data()), label.size(),
                       connection_key.bytes.data(), connection_key.bytes.size());
    Context context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    if (!context || EVP_CipherInit_ex(context.get(), cipher->found, nullptr, key.bytes.data(),
                                      nullptr, use == Use::seal ? 1 : 0) != 1) {
        return nullptr;
    }
    return std::unique_ptr<FrameCipher>(new FrameCipher(std::move(context), is_salted));
}

/// Starts the next frame. Its IV is its sequence number, with `salt` added to the upper bytes. A
/// key's byte limit keeps the number within the lower four, so the IV is unique. Returns false if
/// OpenSSL fails.
bool FrameCipher::begin_next(const char* salt) {
    std::array<unsigned char, 12> nonce{};
    std::uint64_t place = count_ + 1;
    for (std::size_t i = nonce.size(); place > 0; place >>= 8) {
        nonce[--i] = static_cast<unsigned char>(place);
    }
    for (std::size_t i = 0; i < salt_bytes_; ++i) nonce[i] ^= static_cast<unsigned char>(salt[i]);
    return EVP_CipherInit_ex(context_.get(), nullptr, nullptr, nullptr, nonce.data(), -1) == 1;
}

/// Encrypts or decrypts `buffer` in place, from done_ to its end.
void FrameCipher::process(std::span<char> buffer) {
    unsigned char* const text = octets(buffer.data()) + done_;
    const auto bytes = static_cast<int>(buffer.size() - done_);
    int written = 0;
    failed_ = failed_ || EVP_CipherUpdate(context_.get(), text, &written, text, bytes) != 1;
    done_ = buffer.size();
}

void FrameCipher::begin_seal(std::size_t text_bytes, std::string& into) {
    char header[zmtp::longest_header];
    into.append(header, zmtp::write_header(header, salt_bytes_ + tag_bytes + text_bytes));
    std::array<char, sizeof(std::uint64_t)> salt{};
    base::store_le64(salt.data(), salt_.next());
    into.append(salt.data(), salt_bytes_);
    tag_at_ = into.size();
    into.append(tag_bytes, '\0');
    done_ = into.size();
    failed_ = !begin_next(salt.data());
}

void FrameCipher::seal_appended(std::string& into) {
    process(into);
}

void FrameCipher::end_seal(std::string& into) {
    process(into);
    unsigned char* const bytes = octets(into.data());
    int written = 0;
    const bool sealed =
        !failed_ && EVP_EncryptFinal_ex(context_.get(), bytes + into.size(), &written) == 1 &&
        EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, tag_bytes, bytes + tag_at_) == 1;
    QUORATE_CHECK(sealed, "OpenSSL failed to encrypt a frame, which must not be sent as plaintext");
    ++count_;
}

void FrameCipher::unseal_arrived(std::span<char> arrived) {
    if (arrived.size() < salt_bytes_ + tag_bytes) return;
    if (done_ == 0) {
        done_ = salt_bytes_ + tag_bytes;
        failed_ = !begin_next(arrived.data()) ||
                  EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_SET_TAG, tag_bytes,
                                      arrived.data() + salt_bytes_) != 1;
    }
    process(arrived);
}

std::optional<std::span<char>> FrameCipher::unseal_frame(std::span<char> sealed) {
    if (sealed.size() < salt_bytes_ + tag_bytes) return std::nullopt;
    unseal_arrived(sealed);
    done_ = 0;
    int written = 0;
    unsigned char* const end = octets(sealed.data()) + sealed.size();
    if (failed_ || EVP_DecryptFinal_ex(context_.get(), end, &written) != 1) return std::nullopt;
    ++count_;
    return sealed.subspan(salt_bytes_ + tag_bytes);
}

#else

FrameCipher::Names FrameCipher::names() {
    return {};
}
std::unique_ptr<FrameCipher> FrameCipher::make(std::string_view, const SecretKey&, bool, Use) {
    return nullptr;
}
void FrameCipher::begin_seal(std::size_t, std::string&) {
    // These stubs need no fields, so the casts silence clang's warning about unused fields. Marking
    // the fields [[maybe_unused]] instead would cause a warning in g++ 11.
    (void)salt_bytes_, (void)salt_, (void)count_, (void)tag_at_, (void)done_, (void)failed_;
}
void FrameCipher::seal_appended(std::string&) {}
void FrameCipher::end_seal(std::string&) {}
void FrameCipher::unseal_arrived(std::span<char>) {}
std::optional<std::span<char>> FrameCipher::unseal_frame(std::span<char>) {
    return std::nullopt;
}

#endif

}  // namespace quorate::net
