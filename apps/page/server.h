// The page's read-only HTTP server. It serves the embedded files at /, and a Board's JSON at /data.
//
//   auto server = page::Server::start("127.0.0.1:8800", board);
//   if (server) std::cout << (*server)->url() << '\n';
//
// Requests are handled on civetweb's threads, which inherit the signal mask of the starting thread.
#pragma once

#include <memory>
#include <string>

#include "apps/page/board.h"
#include "quorate/result.h"

struct mg_connection;
struct mg_context;

namespace quorate::apps::page {

inline constexpr const char* default_address = "127.0.0.1:8800";

class Server {
public:
    /// Starts a server on `address`, which is HOST:PORT. Port 0 picks a free port, and the host *
    /// means all IPv4 addresses. `board` must outlive the server. Errors: bad_argument and
    /// cannot_bind, whose messages name the option --listen.
    static Result<std::unique_ptr<Server>> start(const std::string& address, Board& board);
    /// Stops the server, which takes up to two seconds.
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    std::string url() const { return "http://" + host_ + ':' + std::to_string(port_) + '/'; }

private:
    explicit Server(Board& board) : board_(board) {}
    int answer(mg_connection* connection);
    bool is_allowed_host(const char* host_header) const;

    Board& board_;
    std::string host_;  ///< the host part of the address, unresolved
    int port_ = 0;
    bool on_loopback_ = false;
    mg_context* context_ = nullptr;
};

}  // namespace quorate::apps::page
