#include "http/server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <list>
#include <optional>
#include <system_error>
#include <thread>

#include "io/machine_refusals.h"

namespace quorate::http {

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

/// A connection is closed once the server has sent nothing on it for this long.
constexpr auto idle_limit = 60s;
/// The size limit for a request's headers. It is generous because browsers also send the cookies of
/// other applications behind the same reverse proxy.
constexpr std::size_t max_header_bytes = 32 * 1024;
/// The maximum number of connections accepted from a listener per poll(). When the server is full,
/// each new connection evicts the one that has been idle longest. If a whole burst were accepted at
/// once, its last connections could evict its first ones before their requests were read.
constexpr int accept_batch = 16;

std::size_t max_connections(const ServerOptions& options) {
    rlimit descriptors{};
    if (getrlimit(RLIMIT_NOFILE, &descriptors) != 0) return options.max_connections;
    return static_cast<std::size_t>(std::clamp<rlim_t>(
        descriptors.rlim_cur / options.descriptor_divisor, 1, options.max_connections));
}

bool is_retryable(int error) {
    return error == EAGAIN || error == EINTR;
}

class Connection {
public:
    Connection(Socket socket, bool keep_alive)
        : socket_(std::move(socket)), keep_alive_(keep_alive) {
        const int on = 1;
        setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    }

    Clock::time_point idle_since() const { return idle_since_; }
    /// Returns the poll event to wait for before calling advance(). If `input_` already holds the
    /// next (pipelined) request, the event is POLLOUT: the client may send nothing more, so POLLIN
    /// might never occur.
    pollfd awaited() const {
        const bool sends = !output_.empty() || has_pipelined_;
        return {socket_.get(), static_cast<short>(sends ? POLLOUT : POLLIN), 0};
    }
    /// Serves at most one request, without blocking. Returns false if the connection has ended.
    bool advance(const Server::Handler& handler) try {
        if (output_.empty()) {
            if (!std::exchange(has_pipelined_, false) && !receive()) return false;
            if (!input_.empty()) parse(handler);
        }
        return output_.empty() || transmit();
    } catch (const std::exception&) {
        return false;  // running out of memory must not terminate the host program
    }
    /// Sends the rest of the current response, blocking until `deadline` at most.
    void flush(Clock::time_point deadline) {
        while (!output_.empty() && Clock::now() < deadline) {
            pollfd writable = awaited();
            if (poll(&writable, 1, 50) < 0 || !transmit()) return;
        }
    }

private:
    bool receive() {
        std::array<char, 4096> bytes;
        const ssize_t size = recv(socket_.get(), bytes.data(), bytes.size(), 0);
        if (size <= 0) return size < 0 && is_retryable(errno);
        if (!is_closing_) input_.append(bytes.data(), static_cast<std::size_t>(size));
        return true;
    }

    void parse(const Server::Handler& handler) {
        const std::size_t size = head_size(input_, searched_);
        if (std::min(size, input_.size()) > max_header_bytes)
            return queue({431, "Invalid request: the header exceeds 32 KiB.\n"});
        searched_ = size == std::string::npos ? input_.size() : 0;
        if (size == std::string::npos) return;
        const std::optional<Request> request = parse_request({input_.data(), size});
        if (!request)
            return queue({400, "Invalid request: expected plain HTTP/1.0 or HTTP/1.1.\n"});
        input_.erase(0, size);
        queue(handler(*request), keep_alive_ && request->keep_alive, request->method == "HEAD");
    }

    void queue(const Response& response, bool keep_alive = false, bool is_head = false) {
        output_ = serialize(response, keep_alive, is_head);
        is_closing_ = !keep_alive;
        if (is_closing_) input_.clear();
    }

    bool transmit() {
        const ssize_t size = send(socket_.get(), output_.data(), output_.size(), MSG_NOSIGNAL);
        if (size < 0) return is_retryable(errno);
        idle_since_ = Clock::now();
        output_ = output_.substr(static_cast<std::size_t>(size));
        if (!output_.empty()) return true;
        // Shut down only the sending side, and wait for the client to close. Calling close() with
        // unread input would send a TCP reset, which can make the client lose the response.
        if (is_closing_) shutdown(socket_.get(), SHUT_WR);
        has_pipelined_ = !input_.empty();
        return true;
    }

    const Socket socket_;
    const bool keep_alive_;
    std::string input_;         ///< received, and not yet parsed
    std::string output_;        ///< the unsent part of a response
    std::size_t searched_ = 0;  ///< bytes of `input_` already scanned by head_size()
    bool has_pipelined_ = false;
    bool is_closing_ = false;
    Clock::time_point idle_since_ = Clock::now();
};

/// Accepts waiting connections. At the limit, each one displaces the connection that has been idle
/// longest, so idle clients cannot lock out a new one.
void accept_from(int listener, const ServerOptions& options, std::list<Connection>& connections) {
    const auto close_idlest = [&connections] {
        connections.erase(std::ranges::min_element(connections, {}, &Connection::idle_since));
    };
    for (int i = 0; i < accept_batch; ++i) {
        Socket socket([listener] {
            return accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
        });
        if (socket) {
            if (connections.size() >= max_connections(options)) close_idlest();
            connections.emplace_back(std::move(socket), options.keep_alive);
        } else if (is_retryable(errno) || errno == ECONNABORTED) {
            return;
        } else if (connections.empty()) {
            // Descriptors or memory have run out. The listener stays readable, so sleep to avoid a
            // busy loop.
            return std::this_thread::sleep_for(100ms);
        } else {
            return close_idlest();
        }
    }
}

}  // namespace

Server::Server(std::vector<Socket> listeners, Handler handler, ServerOptions options,
               io::Descriptor stop)
    : listeners_(std::move(listeners)),
      handler_(std::move(handler)),
      options_(std::move(options)),
      stop_(std::move(stop)) {
    thread_ = io::Thread(io::Stack::full, [this] { serve(); });
}

Result<std::unique_ptr<Server>> Server::start(std::vector<Socket> listeners, Handler handler,
                                              const ServerOptions& options) {
    io::Descriptor stop([] { return eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC); });
    if (!stop) return io::no_descriptors(options.name);
    try {
        return std::unique_ptr<Server>(
            new Server(std::move(listeners), std::move(handler), options, std::move(stop)));
    } catch (const std::system_error& error) {
        return io::no_threads(options.name, error.code().message());
    }
}

Server::~Server() {
    eventfd_write(stop_.get(), 1);
    thread_.join();
}

void Server::serve() {
    pthread_setname_np(pthread_self(), "q:http");
    std::list<Connection> connections;
    std::vector<pollfd> polled;
    while (true) {
        polled.clear();
        for (const Connection& each : connections) polled.push_back(each.awaited());
        for (const Socket& each : listeners_) polled.push_back({each.get(), POLLIN, 0});
        polled.push_back({stop_.get(), POLLIN, 0});
        constexpr int idle_check_ms = 5000;
        if (poll(polled.data(), polled.size(), idle_check_ms) < 0 && errno != EINTR) {
            // poll() fails if memory has run out, or RLIMIT_NOFILE has been lowered below the
            // number of sockets. Unless asked to stop, drop all connections and retry.
            if (eventfd_t stops = 0; eventfd_read(stop_.get(), &stops) == 0) break;
            connections.clear();
            std::this_thread::sleep_for(100ms);
            continue;
        }
        if (polled.back().revents != 0) break;

        const Clock::time_point expired = Clock::now() - idle_limit;
        auto event = polled.begin();
        for (auto each = connections.begin(); each != connections.end(); ++event) {
            const bool is_open = event->revents == 0 || each->advance(handler_);
            each =
                is_open && each->idle_since() > expired ? std::next(each) : connections.erase(each);
        }
        for (const Socket& each : listeners_) {
            if ((event++)->revents != 0) accept_from(each.get(), options_, connections);
        }
    }
    const Clock::time_point deadline = Clock::now() + 1s;
    for (Connection& each : connections) each.flush(deadline);
}

}  // namespace quorate::http
