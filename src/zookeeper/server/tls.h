// TLS for client connections. These classes work on memory buffers; the caller does the socket I/O.
//
//   const auto context = TlsContext::load({.key_file = "server.pem", .trust_file = "clients.pem"});
//   TlsStream stream(**context);
//   std::string plain;
//   if (!stream.take(received, plain)) return hang_up();    // not TLS, or client rejected
//   stream.seal(answer);
//   stream.written(write(stream.waiting()));
//
// A TlsContext may be shared between threads, but a TlsStream must stay on one thread. In a build
// without OpenSSL, TlsContext::load() returns an error.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "quorate/result.h"
#include "quorate/zookeeper.h"
#include "zookeeper/server/certificate_name.h"

struct ssl_ctx_st;
struct ssl_st;

namespace quorate::zookeeper {

class TlsContext {
public:
    /// Loads the key and certificate files. Returns bad_argument, with the file name in the
    /// message, if a file is unusable. The caller must have read the password files.
    static Result<std::shared_ptr<const TlsContext>> load(const ServeTls& settings);
    /// Returns whether the server's certificate is valid now, by this host's clock.
    bool is_valid_now() const;

private:
    friend class TlsStream;
    std::shared_ptr<ssl_ctx_st> context_;
};

class TlsStream {
public:
    explicit TlsStream(const TlsContext& context);

    /// Decrypts `received` and appends the result to `plain`. Returns false if the connection must
    /// be closed after the bytes in waiting() are sent.
    bool take(std::string_view received, std::string& plain);
    /// Returns the protocol error that made take() fail, or an empty view if there was none. The
    /// text is one of OpenSSL's constants, and contains no input from the client.
    std::string_view failure() const { return failure_; }
    /// Returns true once the handshake is complete, after which seal() may be called.
    bool is_open() const;
    void seal(std::string_view bytes);
    /// Queues the TLS close_notify alert, which must be the last output.
    void send_close_notify();

    std::string_view waiting() const { return std::string_view(out_).substr(written_); }
    void written(std::size_t bytes);

    /// Returns the subject of the client's certificate, or nullopt if the client presented none.
    std::optional<CertificateName> find_client() const;

private:
    void collect();

    std::unique_ptr<ssl_st, void (*)(ssl_st*)> stream_{nullptr, nullptr};
    std::string out_;  ///< Encrypted output. Bytes from offset `written_` on are not yet sent.
    std::size_t written_ = 0;
    std::string_view failure_;
};

}  // namespace quorate::zookeeper
