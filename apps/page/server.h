// The read-only web server of `quorate page`. It serves the status page's embedded files at /, and
// the status as JSON (held by a Board, see board.h) at /data.
//
// Requests are handled on one thread, which blocks signals.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/page/board.h"
#include "http/server.h"

namespace quorate::apps::page {

inline constexpr const char* default_address = "127.0.0.1:8800";

/// Exceptions to the server's default restrictions.
struct Access {
    std::vector<std::string> hosts = {};      ///< further names to accept in the Host header
    std::vector<std::string> embedders = {};  ///< the sources for the CSP's frame-ancestors
};

struct Server {
    std::string url;
    std::unique_ptr<http::Server> running;  ///< serves until it is destroyed
};

/// Starts a server on `address`; see listen_on() for its format and errors. `board` must outlive
/// the server.
Result<Server> start_server(const std::string& address, Board& board, const Access& access = {});

}  // namespace quorate::apps::page
