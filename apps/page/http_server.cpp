#include "apps/page/http_server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <cerrno>
#include <chrono>
#include <list>
#include <optional>
#include <system_error>

namespace quorate::apps::page {

namespace {

namespace http = boost::beast::http;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

/// A connection is closed once the server has sent nothing on it for this long.
constexpr auto idle_limit = 60s;
/// Leaves room for the cookies of other applications behind the same proxy.
constexpr std::uint32_t max_header_bytes = 32 * 1024;
/// Accepting in small batches lets a new connection be served before later ones can displace it.
constexpr int accept_batch = 16;

/// Leaves at least half of the process's file descriptors for querying the members.
std::size_t max_connections() {
    rlimit descriptors{};
    getrlimit(RLIMIT_NOFILE, &descriptors);
    return static_cast<std::size_t>(std::clamp<rlim_t>(descriptors.rlim_cur / 2, 1, 1024));
}

bool is_retryable(int error) {
    return error == EAGAIN || error == EINTR;
}

class Connection {
public:
    explicit Connection(Descriptor socket) : socket_(std::move(socket)) {
        const int on = 1;
        setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        expect_request();
    }

    Clock::time_point idle_since() const { return idle_since_; }
    /// Returns the event that advance() needs. A pipelined request is already in `input_`, so it
    /// only needs room for its response.
    pollfd awaited() const {
        const bool sends = !output_.empty() || has_pipelined_;
        return {socket_.get(), static_cast<short>(sends ? POLLOUT : POLLIN), 0};
    }
    /// Serves at most one request, without blocking. Returns false if the connection has ended.
    bool advance(const HttpServer::Handler& handler) {
        if (output_.empty()) {
            if (!std::exchange(has_pipelined_, false) && !receive()) return false;
            if (!input_.empty()) parse(handler);
        }
        return output_.empty() || transmit();
    }

private:
    void expect_request() {
        parser_.emplace().header_limit(max_header_bytes);
        header_bytes_ = 0;
    }

    /// Returns the path of a request's target. Collapses repeated slashes, which a proxy produces
    /// when it removes a prefix.
    static std::string path_of(const std::string& target) {
        std::string path;
        for (const char letter : target.substr(0, target.find('?'))) {
            if (letter != '/' || !path.ends_with('/')) path += letter;
        }
        return path;
    }

    bool receive() {
        std::array<char, 4096> bytes;
        const ssize_t size = recv(socket_.get(), bytes.data(), bytes.size(), 0);
        if (size <= 0) return size < 0 && is_retryable(errno);
        if (!is_closing_) input_.append(bytes.data(), static_cast<std::size_t>(size));
        return true;
    }

    void parse(const HttpServer::Handler& handler) {
        boost::beast::error_code error;
        const std::size_t parsed = parser_->put(boost::asio::buffer(input_), error);
        input_.erase(0, parsed);
        // The parser applies its limit to each call, not to the whole request.
        header_bytes_ += parsed;
        if (header_bytes_ > max_header_bytes) error = http::error::header_limit;
        if (error == http::error::need_more) return;
        if (error) {
            is_closing_ = true;
            const bool is_large = error == http::error::header_limit;
            return queue({is_large ? 431U : 400U, "Invalid request: " + error.message() + ".\n"});
        }
        const auto& request = parser_->get();
        const std::string target(request.target());
        // The server reads no body, so it cannot find the request that follows one.
        is_closing_ = !parser_->is_done() || !request.keep_alive();
        queue(handler({.method = std::string(request.method_string()),
                       .path = path_of(target),
                       .host = std::string(request[http::field::host]),
                       .if_none_match = std::string(request[http::field::if_none_match])}),
              request.method() == http::verb::head);
        expect_request();
    }

    void queue(const HttpResponse& response, bool is_head = false) {
        output_ = "HTTP/1.1 " + std::to_string(response.status) + ' ' +
                  std::string(http::obsolete_reason(http::int_to_status(response.status))) +
                  "\r\nContent-Type: " + response.type +
                  "\r\nContent-Length: " + std::to_string(response.body.size()) +
                  "\r\nConnection: " + (is_closing_ ? "close" : "keep-alive") + "\r\n" +
                  response.headers + "\r\n";
        if (!is_head && response.status != 304) output_ += response.body;
        if (is_closing_) input_.clear();
    }

    bool transmit() {
        const ssize_t size = send(socket_.get(), output_.data(), output_.size(), MSG_NOSIGNAL);
        if (size < 0) return is_retryable(errno);
        idle_since_ = Clock::now();
        output_ = output_.substr(static_cast<std::size_t>(size));
        if (!output_.empty()) return true;
        // Wait for the client to close. Closing with unread input would send a reset, which can
        // discard the response.
        if (is_closing_) shutdown(socket_.get(), SHUT_WR);
        has_pipelined_ = !input_.empty();
        return true;
    }

    const Descriptor socket_;
    std::optional<http::request_parser<http::empty_body>> parser_;
    std::string input_;             ///< received, and not yet consumed by `parser_`
    std::string output_;            ///< the unsent part of a response
    std::size_t header_bytes_ = 0;  ///< how much of the current request `parser_` has consumed
    bool has_pipelined_ = false;
    bool is_closing_ = false;
    Clock::time_point idle_since_ = Clock::now();
};

/// Accepts waiting connections. At the limit, each one displaces the connection that has been idle
/// longest, so idle clients cannot lock out a new one.
void accept_from(int listener, std::list<Connection>& connections) {
    const auto close_idlest = [&connections] {
        connections.erase(std::ranges::min_element(connections, {}, &Connection::idle_since));
    };
    for (int i = 0; i < accept_batch; ++i) {
        Descriptor socket(accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
        if (socket) {
            if (connections.size() >= max_connections()) close_idlest();
            connections.emplace_back(std::move(socket));
        } else if (is_retryable(errno) || errno == ECONNABORTED) {
            return;
        } else if (connections.empty()) {
            // Descriptors or memory have run out, and the listener stays readable.
            return std::this_thread::sleep_for(100ms);
        } else {
            return close_idlest();
        }
    }
}

}  // namespace

HttpServer::HttpServer(std::vector<Descriptor> listeners, Handler handler)
    : listeners_(std::move(listeners)),
      handler_(std::move(handler)),
      stop_(eventfd(0, EFD_CLOEXEC)) {
    if (!stop_) throw std::system_error(errno, std::generic_category());
    thread_ = std::thread([this] { serve(); });
}

Result<std::unique_ptr<HttpServer>> HttpServer::start(std::vector<Descriptor> listeners,
                                                      Handler handler) {
    try {
        return std::unique_ptr<HttpServer>(
            new HttpServer(std::move(listeners), std::move(handler)));
    } catch (const std::system_error& error) {
        return Error{ErrorCode::not_permitted,
                     "cannot start the web server: " + error.code().message() +
                         "; raise the limit on threads (RLIMIT_NPROC) or files (RLIMIT_NOFILE)"};
    }
}

HttpServer::~HttpServer() {
    eventfd_write(stop_.get(), 1);
    thread_.join();
}

void HttpServer::serve() {
    std::list<Connection> connections;
    std::vector<pollfd> polled;
    while (true) {
        polled.clear();
        for (const Connection& each : connections) polled.push_back(each.awaited());
        for (const Descriptor& each : listeners_) polled.push_back({each.get(), POLLIN, 0});
        polled.push_back({stop_.get(), POLLIN, 0});
        constexpr int idle_check_ms = 5000;
        poll(polled.data(), polled.size(), idle_check_ms);
        if (polled.back().revents != 0) return;

        const Clock::time_point expired = Clock::now() - idle_limit;
        auto event = polled.begin();
        for (auto each = connections.begin(); each != connections.end(); ++event) {
            const bool is_open = event->revents == 0 || each->advance(handler_);
            each =
                is_open && each->idle_since() > expired ? std::next(each) : connections.erase(each);
        }
        for (const Descriptor& each : listeners_) {
            if ((event++)->revents != 0) accept_from(each.get(), connections);
        }
    }
}

}  // namespace quorate::apps::page
