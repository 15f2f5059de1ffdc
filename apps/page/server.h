// The page's HTTP server: its files at /, and a board at /data. It only reads.
//
//   auto server = page::Server::start("127.0.0.1:8800", board);
//   if (server) std::cout << (*server)->url() << '\n';
//
// civetweb's threads answer. They inherit the signals that the starting thread blocks.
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
    /// `address` is HOST:PORT: port 0 picks one, and the host * is all of IPv4. The board outlives
    /// the server. Errors name the option --listen: bad_argument, cannot_bind.
    static Result<std::unique_ptr<Server>> start(const std::string& address, Board& board);
    /// Takes up to two seconds.
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    std::string url() const { return "http://" + host_ + ':' + std::to_string(port_) + '/'; }

private:
    explicit Server(Board& board) : board_(board) {}
    int answer(mg_connection* connection);
    bool is_meant(const char* host_header) const;

    Board& board_;
    std::string host_;  ///< as it was given
    int port_ = 0;
    bool on_loopback_ = false;
    mg_context* context_ = nullptr;
};

}  // namespace quorate::apps::page
