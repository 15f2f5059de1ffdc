// TLS for clients' connections, over bytes that somebody else reads and writes.
//
//   const auto context = TlsContext::load({.key_file = "server.pem", .trust_file = "clients.pem"});
//   TlsStream stream(**context);
//   std::string plain;
//   if (!stream.take(received, plain)) return hang_up();    // no TLS, or a client not let in
//   stream.seal(answer);
//   stream.written(write(stream.waiting()));
//
// A context is read by any thread; a stream belongs to one. Needs OpenSSL where it is built: else
// load() says so.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "quorate/result.h"
#include "quorate/zookeeper.h"

struct ssl_ctx_st;
struct ssl_st;

namespace quorate::zookeeper {

class TlsContext {
public:
    /// Errors: bad_argument; the sentence names the file.
    static Result<std::shared_ptr<const TlsContext>> load(const ServeTls& settings);

private:
    friend class TlsStream;
    struct Free {
        void operator()(ssl_ctx_st* context) const;
    };
    std::unique_ptr<ssl_ctx_st, Free> context_;
};

class TlsStream {
public:
    explicit TlsStream(const TlsContext& context);

    /// Adds what the client has said to `plain`. False: it is to be disconnected, once what waits
    /// is sent.
    bool take(std::string_view received, std::string& plain);
    /// Both have come to terms: from then on something can be sealed.
    bool is_open() const;
    void seal(std::string_view bytes);
    /// The last thing that is said.
    void say_farewell();

    std::string_view waiting() const { return std::string_view(out_).substr(written_); }
    void written(std::size_t bytes);

    /// Whom the client's certificate names, as RFC 2253 writes it; nothing: it has shown none.
    std::optional<std::string> find_client() const;

private:
    struct Free {
        void operator()(ssl_st* stream) const;
    };
    void collect();

    std::unique_ptr<ssl_st, Free> stream_;
    std::string out_;  ///< from `written_` on still to be sent
    std::size_t written_ = 0;
};

}  // namespace quorate::zookeeper
