// The HTTP server runs in the application's process, so a failing request must not terminate it.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <new>

#include "http/server.h"

namespace quorate::http {
namespace {

/// Returns the response's version and status, or an empty string if the server sends none.
std::string status_of(const sockaddr_in& address, const std::string& method) {
    const Socket client([] { return socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0); });
    EXPECT_EQ(connect(client.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address),
              0);
    const std::string request = method + " / HTTP/1.1\r\n\r\n";
    EXPECT_GT(send(client.get(), request.data(), request.size(), MSG_NOSIGNAL), 0);
    std::string status = "HTTP/x.x xxx";
    return recv(client.get(), status.data(), status.size(), MSG_WAITALL) > 0 ? status : "";
}

TEST(HttpServer, KeepsServingAfterItsHandlerThrows) {
    std::vector<Socket> listeners;
    listeners.emplace_back(
        [] { return socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); });
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    ASSERT_EQ(bind(listeners[0].get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(getsockname(listeners[0].get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    ASSERT_EQ(listen(listeners[0].get(), 1), 0);
    const auto handle = [](const Request& request) -> Response {
        if (request.method == "HEAD") throw std::bad_alloc();
        return {200, "ok"};
    };
    const auto server = Server::start(std::move(listeners), handle, {.name = "test"});
    ASSERT_TRUE(server);
    EXPECT_EQ(status_of(address, "HEAD"), "");
    EXPECT_EQ(status_of(address, "GET"), "HTTP/1.1 200");
}

}  // namespace
}  // namespace quorate::http
