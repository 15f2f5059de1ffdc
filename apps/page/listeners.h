// Opens the listening sockets of the page's web server.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "http/server.h"
#include "quorate/result.h"

namespace quorate::apps::page {

struct Listeners {
    std::vector<http::Socket> sockets;  ///< non-blocking, and all on the same port
    std::string host;                   ///< the host name or IP address to use in a URL
    std::uint16_t port = 0;
    bool on_loopback = false;
};

/// Listens on `address`, which is HOST:PORT. Port 0 picks a free port. The host * means all IPv4
/// addresses, [::] means all addresses, and localhost means both 127.0.0.1 and ::1. For any other
/// name, does a blocking lookup and uses the first result that is an address of this machine.
/// Errors: bad_argument and cannot_bind, whose messages name the option --listen.
Result<Listeners> listen_on(const std::string& address);

}  // namespace quorate::apps::page
