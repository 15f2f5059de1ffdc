// A small HTTP/1.1 server for requests without a body. One thread serves all connections without
// blocking, so an idle or slow client delays no other (docs/decisions/016-live-page.md).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "apps/common/descriptor.h"
#include "quorate/result.h"

namespace quorate::apps::page {

/// The header fields are empty if the client did not send them.
struct HttpRequest {
    std::string method;
    std::string path;  ///< without the query
    std::string host;
    std::string if_none_match;
};

struct HttpResponse {
    unsigned status = 200;
    std::string body;  ///< not sent with status 304 or in response to HEAD
    std::string type = "text/plain; charset=utf-8";
    std::string headers = {};  ///< further header lines, each ending in CRLF
};

class HttpServer {
public:
    /// Runs on the server's thread, and must not block.
    using Handler = std::function<HttpResponse(const HttpRequest&)>;

    /// Serves `listeners` on a new thread, which inherits the caller's signal mask. Fails with
    /// not_permitted if no thread or file descriptor is left.
    static Result<std::unique_ptr<HttpServer>> start(std::vector<Descriptor> listeners,
                                                     Handler handler);
    /// Closes all connections, and joins the thread.
    ~HttpServer();
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

private:
    HttpServer(std::vector<Descriptor> listeners, Handler handler);
    void serve();

    const std::vector<Descriptor> listeners_;
    const Handler handler_;
    const Descriptor stop_;  ///< an eventfd that ends serve()
    std::thread thread_;
};

}  // namespace quorate::apps::page
