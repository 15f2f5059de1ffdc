#include "net/security/key_fingerprint.h"

#include <sodium.h>

namespace quorate::net {

namespace {

constexpr std::size_t salt_bytes = crypto_shorthash_KEYBYTES;
constexpr std::size_t fingerprint_bytes = salt_bytes + crypto_shorthash_BYTES;

std::string fingerprint_with(std::string_view salt, const base::PublicKey& key) {
    std::string fingerprint(salt);
    fingerprint.resize(fingerprint_bytes);
    auto* const bytes = reinterpret_cast<unsigned char*>(fingerprint.data());
    crypto_shorthash(bytes + salt_bytes, key.bytes.data(), key.bytes.size(), bytes);
    return fingerprint;
}

}  // namespace

std::string make_fingerprint(const base::PublicKey& key) {
    std::string salt(salt_bytes, '\0');
    randombytes_buf(salt.data(), salt.size());
    return fingerprint_with(salt, key);
}

bool rules_out(std::string_view filler, const base::PublicKey& key) {
    if (filler.size() < fingerprint_bytes || filler.find_first_not_of('\0') == filler.npos)
        return false;
    return !filler.starts_with(fingerprint_with(filler.substr(0, salt_bytes), key));
}

}  // namespace quorate::net
