#include "net/security/curve.h"

#include <sodium.h>

#include <algorithm>

#include "base/check.h"
#include "net/security/frame_cipher.h"

namespace quorate::net {

Result<std::unique_ptr<Curve>> Curve::open(const Security& security) {
    if (sodium_init() < 0) return Error{ErrorCode::internal, "cannot initialize libsodium"};
    // Here and not at a worker's first connection: it takes longer than a worker may be late, and
    // who forks meanwhile would leave the child without ciphers.
    (void)FrameCipher::names();
    const auto key = public_key_of(security.secret_key);
    if (!key)
        return Error{ErrorCode::bad_argument,
                     "Security::secret_key is not a valid secret key: expected the 40 characters "
                     "that quorate keygen generates"};
    auto ring = KeyRing::open(security.authorized_keys, *key);
    if (!ring) return ring.error();
    return std::unique_ptr<Curve>(new Curve(security, *key, std::move(*ring)));
}

Curve::Curve(const Security& security, const PublicKey& public_key, std::unique_ptr<KeyRing> ring)
    : public_key_(public_key), ring_(std::move(ring)) {
    // As text it looks like a public one.
    PublicKey secret = *parse_key(security.secret_key);
    std::copy(secret.bytes.begin(), secret.bytes.end(), secret_key_.bytes.begin());
    sodium_memzero(secret.bytes.data(), secret.bytes.size());
    // A token may be longer than a hash's key can be.
    const auto* token = reinterpret_cast<const unsigned char*>(security.token.data());
    crypto_generichash(token_hash_.data(), token_hash_.size(), token, security.token.size(),
                       nullptr, 0);
    own_proof_ = proof_of(public_key_);
}

Curve::~Curve() {
    sodium_memzero(token_hash_.data(), token_hash_.size());
}

DeploymentProof Curve::proof_of(const PublicKey& sender) const {
    std::string text = "quorate deployment ";  // so that it is a proof of nothing else
    text.append(sender.bytes.begin(), sender.bytes.end());
    DeploymentProof proof{};
    const int made =
        crypto_generichash(reinterpret_cast<unsigned char*>(proof.data()), proof.size(),
                           reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                           token_hash_.data(), token_hash_.size());
    QUORATE_CHECK(made == 0,
                  "libsodium must accept the hash and key sizes of the deployment proof");
    return proof;
}

}  // namespace quorate::net
