#if QUORATE_HAS_OPENSSL
#include "zookeeper/server/key_store.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "support/safe_text.h"

namespace quorate::zookeeper {

namespace {

using StoreSource = std::unique_ptr<BIO, decltype(&BIO_free)>;

constexpr std::size_t largest_store = 16 << 20;
constexpr std::string_view jks_magic = "\xfe\xed\xfe\xed";
/// The object identifier of PBES2, which a BCFKS file names within its first bytes.
constexpr std::string_view pbes2_oid = "\x2a\x86\x48\x86\xf7\x0d\x01\x05\x0d";

Error bad_store(std::string reason) {
    ERR_clear_error();
    return {ErrorCode::bad_argument, std::move(reason)};
}

/// `command` and `between` precede the names of the source and of the result.
Error needs_conversion(const std::string& reason, const std::string& file,
                       const std::string& command, const char* between) {
    std::string word = file.starts_with('-') ? "'./" : "'";
    for (const char c : support::escaped(file)) word += c == '\'' ? "'\\''" : std::string(1, c);
    return bad_store(reason + ": run `" + command + ' ' + word + "' " + between + ' ' + word +
                     ".p12'`, and configure the new file and its password");
}

Error needs_keytool(const std::string& reason, const std::string& file,
                    const std::string& options = {}) {
    return needs_conversion(
        reason, file, "keytool -importkeystore " + options + "-deststoretype PKCS12 -srckeystore",
        "-destkeystore");
}

StoreSource source_of(const std::string& bytes) {
    return {BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), BIO_free};
}

Result<KeyStore> read_pkcs12(PKCS12& sealed, const std::string& file, const std::string& password) {
    X509* own = nullptr;
    EVP_PKEY* key = nullptr;
    STACK_OF(X509)* others = nullptr;
    if (PKCS12_parse(&sealed, password.c_str(), &key, &own, &others) != 1) {
        if (PKCS12_mac_present(&sealed) == 1 &&
            ERR_GET_REASON(ERR_peek_last_error()) == PKCS12_R_MAC_VERIFY_FAILURE)
            return bad_store("the password is wrong");
        // For example, Java 8 encrypts certificates with RC2, which OpenSSL 3 disables.
        return needs_keytool("OpenSSL cannot decrypt it (" + take_openssl_error() +
                                 "), but Java 17 or later may convert it",
                             file);
    }
    KeyStore store;
    store.key.reset(key);
    store.certificates.reset(others != nullptr ? others : sk_X509_new_null());
    if (own != nullptr) sk_X509_unshift(store.certificates.get(), own);
    return store;
}

Result<KeyStore> read_pem(const std::string& bytes, const std::string& file, std::string password,
                          bool needs_key) {
    const auto is_at_end = [] {
        return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    };
    KeyStore store;
    store.certificates.reset(sk_X509_new_null());
    const StoreSource source = source_of(bytes);
    while (X509* const each =
               PEM_read_bio_X509_AUX(source.get(), nullptr, nullptr, password.data()))
        sk_X509_push(store.certificates.get(), each);
    if (!is_at_end()) return bad_store(take_openssl_error());
    ERR_clear_error();
    if (!needs_key || bytes.find("PRIVATE KEY-----") == std::string::npos) return store;
    store.key.reset(
        PEM_read_bio_PrivateKey(source_of(bytes).get(), nullptr, nullptr, password.data()));
    if (store.key) return store;
    return needs_conversion(
        "cannot decrypt or decode the private key. If the password is right, its cipher may be "
        "obsolete",
        file, "openssl pkcs12 -export -provider default -provider legacy -in", "-out");
}

Result<KeyStore> decode_store(const std::string& bytes, const std::string& file,
                              const std::string& password, bool needs_key) {
    if (bytes.starts_with(jks_magic)) return needs_keytool("its format is JKS", file);
    if (std::string_view(bytes).substr(0, 32).find(pbes2_oid) != std::string_view::npos) {
        return needs_keytool("its format is BCFKS, which needs Bouncy Castle's bcprov.jar", file,
                             "-providerpath /usr/share/java/bcprov.jar -providerclass "
                             "org.bouncycastle.jce.provider.BouncyCastleProvider -srcprovidername "
                             "BC -srcstoretype BCFKS ");
    }
    const std::unique_ptr<PKCS12, decltype(&PKCS12_free)> sealed(
        d2i_PKCS12_bio(source_of(bytes).get(), nullptr), PKCS12_free);
    ERR_clear_error();
    return sealed ? read_pkcs12(*sealed, file, password)
                  : read_pem(bytes, file, password, needs_key);
}

}  // namespace

std::string take_openssl_error() {
    std::array<char, 256> text{};
    ERR_error_string_n(ERR_peek_last_error(), text.data(), text.size());
    ERR_clear_error();
    return text.data();
}

Result<KeyStore> read_key_store(const std::string& file, const std::string& password,
                                bool needs_key) {
    const StoreSource in(BIO_new_file(file.c_str(), "rb"), BIO_free);
    if (!in) return bad_store(std::generic_category().message(errno));
    std::string bytes;
    std::array<char, 4096> chunk{};
    for (int got = 0; (got = BIO_read(in.get(), chunk.data(), chunk.size())) > 0;) {
        bytes.append(chunk.data(), static_cast<std::size_t>(got));
        if (bytes.size() > largest_store) return bad_store("it exceeds 16 MiB");
    }
    Result<KeyStore> store = decode_store(bytes, file, password, needs_key);
    if (store && sk_X509_num(store->certificates.get()) <= 0)
        return bad_store("it contains no certificate in PEM or PKCS #12 format");
    if (store && needs_key && !store->key) return bad_store("it contains no private key");
    return store;
}

}  // namespace quorate::zookeeper
#endif
