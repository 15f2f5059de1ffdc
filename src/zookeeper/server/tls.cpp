#include "zookeeper/server/tls.h"

#include <array>
#include <utility>

#include "base/buffer.h"
#include "support/safe_text.h"

#if QUORATE_HAS_OPENSSL
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "zookeeper/server/key_store.h"
#endif

namespace quorate::zookeeper {

#if QUORATE_HAS_OPENSSL

namespace {

using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

/// Java rejects a handshake message of more than 32 KiB.
constexpr int most_authority_bytes = 30'000;

Error unusable(const std::string& file, const char* what, const std::string& why) {
    return {ErrorCode::bad_argument,
            "cannot use " + support::excerpt(file) + " as " + what + ": " + why};
}

Result<> take_key(SSL_CTX* context, const ServeTls& settings) {
    const auto store = read_key_store(settings.key_file, settings.key_password, true);
    if (!store) return store.error();
    STACK_OF(X509)* const chain = store->certificates.get();
    const Certificate own(sk_X509_shift(chain), X509_free);
    if (SSL_CTX_use_cert_and_key(context, own.get(), store->key.get(), chain, 1) != 1)
        return Error{ErrorCode::bad_argument, take_openssl_error()};
    return Done{};
}

/// Also names the authorities in the handshake, by which a client selects its certificate (RFC
/// 8446, section 4.2.4). Names none if they do not all fit, because an empty list excludes no
/// client.
Result<> take_trusted(SSL_CTX* context, const ServeTls& settings) {
    const auto store = read_key_store(settings.trust_file, settings.trust_password, false);
    if (!store) return store.error();
    STACK_OF(X509_NAME)* const names = sk_X509_NAME_new_null();
    SSL_CTX_set_client_CA_list(context, names);
    int bytes = 0;
    for (int i = 0; i < sk_X509_num(store->certificates.get()); ++i) {
        X509* const each = sk_X509_value(store->certificates.get(), i);
        // Clients compare the names with their issuers, also if their own certificate is trusted.
        const X509_NAME* const name =
            X509_check_ca(each) != 0 ? X509_get_subject_name(each) : X509_get_issuer_name(each);
        bytes += 2 + i2d_X509_NAME(name, nullptr);
        if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each) != 1 ||
            sk_X509_NAME_push(names, X509_NAME_dup(name)) <= 0)
            return Error{ErrorCode::bad_argument, take_openssl_error()};
    }
    if (bytes > most_authority_bytes) SSL_CTX_set_client_CA_list(context, nullptr);
    return Done{};
}

/// Returns the cause of the protocol error that has just occurred on `stream`.
const char* describe_failure(const SSL* stream) {
    const long verified = SSL_get_verify_result(stream);
    if (verified != X509_V_OK) return X509_verify_cert_error_string(verified);
    const char* const reason = ERR_reason_error_string(ERR_peek_error());
    return reason != nullptr ? reason : "protocol error";
}

}  // namespace

Result<std::shared_ptr<const TlsContext>> TlsContext::load(const ServeTls& settings) {
    using Certificates = ServeTls::Certificates;
    auto loaded = std::make_shared<TlsContext>();
    loaded->context_.reset(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
    SSL_CTX* const context = loaded->context_.get();
    if (context == nullptr) return unusable("OpenSSL", "the TLS library", take_openssl_error());
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    // Disable renegotiation, which a client could use to waste the server's CPU time.
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
    if (const auto taken = take_key(context, settings); !taken) {
        return unusable(settings.key_file, "the server's certificate and key",
                        taken.error().message);
    }
    if (settings.certificates == Certificates::none) {
        return std::shared_ptr<const TlsContext>(loaded);
    }
    if (const auto taken = take_trusted(context, settings); !taken) {
        return unusable(settings.trust_file, "the trust store for client certificates",
                        taken.error().message);
    }
    // As in Java, every certificate in the trust store is a trust anchor, even if it is not a root.
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
    const bool needed = settings.certificates == Certificates::needed;
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | (needed ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                       nullptr);
    // OpenSSL needs a session id context to resume TLS sessions with client certificates.
    constexpr std::string_view sessions = "quorate";
    SSL_CTX_set_session_id_context(context, reinterpret_cast<const unsigned char*>(sessions.data()),
                                   static_cast<unsigned>(sessions.size()));
    return std::shared_ptr<const TlsContext>(loaded);
}

bool TlsContext::is_valid_now() const {
    const X509* const own = SSL_CTX_get0_certificate(context_.get());
    return X509_cmp_current_time(X509_get0_notBefore(own)) < 0 &&
           X509_cmp_current_time(X509_get0_notAfter(own)) > 0;
}

TlsStream::TlsStream(const TlsContext& context)
    : stream_(SSL_new(context.context_.get()), SSL_free) {
    if (!stream_) return;  // out of memory; take() will return false
    SSL_set_bio(stream_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_accept_state(stream_.get());
}

bool TlsStream::take(std::string_view received, std::string& plain) {
    if (!stream_) return false;
    BIO_write(SSL_get_rbio(stream_.get()), received.data(), static_cast<int>(received.size()));
    std::array<char, 16 << 10> piece;  // holds the plaintext of the largest possible TLS record
    while (true) {
        ERR_clear_error();
        const int got = SSL_read(stream_.get(), piece.data(), static_cast<int>(piece.size()));
        if (got > 0) {
            plain.append(piece.data(), static_cast<std::size_t>(got));
            continue;
        }
        const int why = SSL_get_error(stream_.get(), got);
        if (why == SSL_ERROR_SSL) failure_ = describe_failure(stream_.get());
        collect();
        ERR_clear_error();
        return why == SSL_ERROR_WANT_READ;
    }
}

bool TlsStream::is_open() const {
    return stream_ && SSL_is_init_finished(stream_.get()) == 1;
}

void TlsStream::seal(std::string_view bytes) {
    SSL_write(stream_.get(), bytes.data(), static_cast<int>(bytes.size()));
    collect();
}

void TlsStream::send_close_notify() {
    if (!is_open()) return;
    SSL_shutdown(stream_.get());
    collect();
}

void TlsStream::collect() {
    BIO* const out = SSL_get_wbio(stream_.get());
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(out, &bytes);
    if (size > 0) out_.append(bytes, static_cast<std::size_t>(size));
    (void)BIO_reset(out);
}

std::optional<CertificateName> TlsStream::find_client() const {
    const Certificate shown(stream_ ? SSL_get1_peer_certificate(stream_.get()) : nullptr,
                            X509_free);
    return shown ? subject_of(*shown) : std::nullopt;
}

#else

Result<std::shared_ptr<const TlsContext>> TlsContext::load(const ServeTls&) {
    return Error{ErrorCode::bad_argument,
                 "TLS is not available: Quorate was built without OpenSSL"};
}
bool TlsContext::is_valid_now() const {
    return false;
}
TlsStream::TlsStream(const TlsContext&) {}
bool TlsStream::take(std::string_view, std::string&) {
    return false;
}
bool TlsStream::is_open() const {
    return false;
}
void TlsStream::seal(std::string_view) {}
void TlsStream::send_close_notify() {}
void TlsStream::collect() {}
std::optional<CertificateName> TlsStream::find_client() const {
    return std::nullopt;
}

#endif

void TlsStream::written(std::size_t bytes) {
    written_ += bytes;
    if (written_ < out_.size()) return;
    base::empty_buffer(out_, 64 << 10);
    written_ = 0;
}

}  // namespace quorate::zookeeper
