// Reads a key store or a trust store. The file's contents determine its format, because Java reads
// PKCS #12 under the type JKS too, so neither a name nor ssl.keyStore.type is reliable.
// Exists only in a build with OpenSSL.
#pragma once

#include <openssl/x509.h>

#include <memory>
#include <string>

#include "quorate/result.h"

namespace quorate::zookeeper {

struct KeyStore {
    struct Free {
        void operator()(EVP_PKEY* object) const { EVP_PKEY_free(object); }
        void operator()(STACK_OF(X509) * all) const { sk_X509_pop_free(all, X509_free); }
    };
    std::unique_ptr<EVP_PKEY, Free> key;
    /// Never empty. The first one belongs to `key`, unless the store is inconsistent.
    std::unique_ptr<STACK_OF(X509), Free> certificates;
};

/// Reads a PEM or PKCS #12 file, which must contain a private key if `needs_key`. An error's
/// message omits the file's purpose. For a store that only Java reads, it includes the command that
/// converts the store.
Result<KeyStore> read_key_store(const std::string& file, const std::string& password,
                                bool needs_key);

/// Returns the text of this thread's last OpenSSL error, and clears all of them.
std::string take_openssl_error();

}  // namespace quorate::zookeeper
