// A small HTTP/1.1 server for requests without a body. One thread serves all connections without
// blocking, so an idle or slow client delays no other (docs/decisions/monitoring.md).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "http/message.h"
#include "io/descriptor.h"
#include "io/thread.h"
#include "quorate/result.h"

namespace quorate::http {

using Socket = io::Descriptor;

struct ServerOptions {
    std::string name;  ///< identifies this server in error messages
    std::size_t max_connections = 1024;
    /// The number of connections is also limited to RLIMIT_NOFILE / descriptor_divisor.
    unsigned descriptor_divisor = 2;
    bool keep_alive = true;  ///< false ends each connection after one response
};

/// After fork(), the child's copies of the sockets are closed automatically. The child must not
/// destroy the Server, whose thread exists only in the parent.
class Server {
public:
    /// Runs on the server's thread, and must not block. An exception closes the connection.
    using Handler = std::function<Response(const Request&)>;

    /// Serves the non-blocking `listeners` on a new thread, which blocks signals. Fails with
    /// not_permitted if no thread or file descriptor is left.
    static Result<std::unique_ptr<Server>> start(std::vector<Socket> listeners, Handler handler,
                                                 const ServerOptions& options);
    /// Waits up to a second for partly sent responses, then closes all connections.
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

private:
    Server(std::vector<Socket> listeners, Handler handler, ServerOptions options,
           io::Descriptor stop);
    void serve();

    const std::vector<Socket> listeners_;
    const Handler handler_;
    const ServerOptions options_;
    const io::Descriptor stop_;  ///< an eventfd that ends serve()
    io::Thread thread_;
};

}  // namespace quorate::http
