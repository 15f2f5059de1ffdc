#include "zookeeper/server/sockets.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

#include "io/timespec.h"
#include "support/address_lookup.h"
#include "support/safe_text.h"

namespace quorate::zookeeper {

namespace {

using io::Descriptor;

// Epoll ids that cannot collide with connection ids. Listener ids count down from
// `first_listener_id`.
constexpr std::uint64_t timer_id = ~std::uint64_t{0};
constexpr std::uint64_t first_listener_id = timer_id - 1;

constexpr std::size_t scratch_bytes = 256 << 10;
constexpr int events_at_once = 256;
constexpr std::size_t sealed_at_once = 64 << 10;
constexpr base::Nanos rest_without_descriptors = std::chrono::milliseconds(100);

struct Peer {
    std::string address;
    std::uint16_t port = 0;
};

/// Returns the numeric address and port in `from`. An IPv4-mapped address is returned as IPv4.
Peer peer_of(const sockaddr_storage& from) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (from.ss_family == AF_INET) {
        const auto& v4 = reinterpret_cast<const sockaddr_in&>(from);
        inet_ntop(AF_INET, &v4.sin_addr, text.data(), text.size());
        return {text.data(), ntohs(v4.sin_port)};
    }
    const auto& v6 = reinterpret_cast<const sockaddr_in6&>(from);
    if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)) {
        inet_ntop(AF_INET, &v6.sin6_addr.s6_addr[12], text.data(), text.size());
    } else {
        inet_ntop(AF_INET6, &v6.sin6_addr, text.data(), text.size());
    }
    return {text.data(), ntohs(v6.sin6_port)};
}

Error cannot_listen(const std::string& host, std::uint16_t port, const char* why) {
    return {ErrorCode::cannot_bind, "cannot listen for ZooKeeper clients on " +
                                        (host.empty() ? "*" : support::excerpt(host)) + ':' +
                                        std::to_string(port) + ": " + why};
}

}  // namespace

Sockets::Sockets(Server& server, std::size_t most_per_address)
    : server_(server),
      most_per_address_(most_per_address),
      epoll_([] { return epoll_create1(EPOLL_CLOEXEC); }),
      timer_([] { return timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC); }),
      scratch_(scratch_bytes) {
    watch(timer_.get(), timer_id, EPOLLIN, true);
}

Sockets::~Sockets() {
    while (!connections_.empty()) close(connections_.begin()->first);
}

void Sockets::watch(int fd, std::uint64_t id, std::uint32_t events, bool is_new) {
    epoll_event event{};
    event.events = events;
    event.data.u64 = id;
    epoll_ctl(epoll_.get(), is_new ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, fd, &event);
}

Result<std::uint16_t> Sockets::listen(const std::string& host, std::uint16_t port,
                                      std::shared_ptr<const TlsContext> tls) {
    if (const auto padded = support::find_octal_problem(host))
        return cannot_listen(host, port, padded->c_str());
    // For an empty `host`, use the IPv6 wildcard, which accepts IPv4 too. On a machine without
    // IPv6, the code below falls back to IPv4.
    const support::AddressLookup lookup(host.empty() ? nullptr : host.c_str(),
                                        std::to_string(port).c_str(), AI_PASSIVE | AI_NUMERICSERV,
                                        host.empty() ? AF_INET6 : AF_UNSPEC);
    if (!lookup) return cannot_listen(host, port, lookup.error());
    const addrinfo& found = lookup.first();
    Descriptor socket(
        [&] { return ::socket(found.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); });
    if (socket.get() < 0 && host.empty()) return listen("0.0.0.0", port, std::move(tls));
    if (socket.get() < 0) return cannot_listen(host, port, std::strerror(errno));
    const int on = 1;
    const int off = 0;
    setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (found.ai_family == AF_INET6) {
        setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    sockaddr_storage own{};
    socklen_t own_length = sizeof own;
    if (bind(socket.get(), found.ai_addr, found.ai_addrlen) != 0 ||
        ::listen(socket.get(), SOMAXCONN) != 0 ||
        getsockname(socket.get(), reinterpret_cast<sockaddr*>(&own), &own_length) != 0) {
        return cannot_listen(host, port, std::strerror(errno));
    }
    watch(socket.get(), first_listener_id - listeners_.size(),
          accepts_ ? std::uint32_t{EPOLLIN} : 0, true);
    listeners_.push_back({std::move(socket), std::move(tls)});
    return peer_of(own).port;
}

void Sockets::turn(base::Nanos now) {
    std::array<epoll_event, events_at_once> events;
    // One turn handles at most `events_at_once` sockets and reads at most `scratch_bytes` from
    // each. The rest waits for the next turn.
    const int count = epoll_wait(epoll_.get(), events.data(), events_at_once, 0);
    for (int i = 0; i < count; ++i) {
        const std::uint64_t id = events[static_cast<std::size_t>(i)].data.u64;
        if (id <= first_listener_id && first_listener_id - id < listeners_.size()) {
            accept(listeners_[first_listener_id - id], now);
        } else if (id == timer_id) {
            std::uint64_t times = 0;
            (void)!::read(timer_.get(), &times, sizeof times);
            wakes_at_ = base::never;
        } else if (const auto found = connections_.find(id); found != connections_.end()) {
            const std::uint32_t happened = events[static_cast<std::size_t>(i)].events;
            if (happened & EPOLLOUT) write(id, now);
            if (happened & ~std::uint32_t{EPOLLOUT}) {
                const auto still = connections_.find(id);
                if (still != connections_.end()) read(id, still->second, now);
            }
        }
    }
    if (!accepts_ && now >= accepts_at_) pause_accepting(false);
    server_.turn(now);
    // Writing frees buffer space, which may let the server produce more responses.
    for (auto touched = server_.take_touched(); !touched.empty();
         touched = server_.take_touched()) {
        for (const ConnectionId id : touched) write(id, now);
    }
    set_timer(now);
}

void Sockets::set_timer(base::Nanos now) {
    const base::Nanos due = std::min(server_.due(), accepts_ ? base::never : accepts_at_);
    if (due == wakes_at_ && due > now) return;
    wakes_at_ = due;
    itimerspec when{};
    if (due < base::never) when.it_value = io::to_timespec(std::max(due - now, base::Nanos(1)));
    timerfd_settime(timer_.get(), 0, &when, nullptr);
}

void Sockets::pause_accepting(bool pauses) {
    accepts_ = !pauses;
    for (std::size_t i = 0; i < listeners_.size(); ++i) {
        watch(listeners_[i].socket.get(), first_listener_id - i,
              pauses ? 0 : std::uint32_t{EPOLLIN}, false);
    }
}

void Sockets::accept(const Listener& listener, base::Nanos now) {
    while (true) {
        sockaddr_storage from{};
        socklen_t length = sizeof from;
        Descriptor socket([&] {
            return accept4(listener.socket.get(), reinterpret_cast<sockaddr*>(&from), &length,
                           SOCK_NONBLOCK | SOCK_CLOEXEC);
        });
        if (socket.get() < 0) {
            if (errno == EINTR || errno == ECONNABORTED) continue;
            if (errno == EAGAIN || errno == EWOULDBLOCK) return;
            // Assume that descriptors or memory are exhausted. Leave the client in the backlog and
            // retry later.
            accepts_at_ = now + rest_without_descriptors;
            return pause_accepting(true);
        }
        const Peer peer = peer_of(from);
        std::size_t& of_address = by_address_[peer.address];
        if (most_per_address_ > 0 && of_address >= most_per_address_) {
            server_.turned_away(peer.address, most_per_address_, now);
            continue;
        }
        ++of_address;
        const int on = 1;
        setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        const ConnectionId id = server_.connected(peer.address, peer.port, now);
        watch(socket.get(), id, EPOLLIN, true);
        auto tls = listener.tls ? std::make_unique<TlsStream>(*listener.tls) : nullptr;
        connections_.emplace(
            id, Connection{std::move(socket), std::move(tls), peer.address, EPOLLIN, false});
    }
}

void Sockets::replace_tls(const std::shared_ptr<const TlsContext>& tls) {
    for (Listener& listener : listeners_) {
        if (listener.tls) listener.tls = tls;
    }
}

void Sockets::receive_sealed(ConnectionId id, Connection& connection, std::string_view bytes,
                             base::Nanos now) {
    const bool was_open = connection.tls->is_open();
    plain_.clear();
    const bool goes_on = connection.tls->take(bytes, plain_);
    if (!was_open && connection.tls->is_open()) {
        if (const auto subject = connection.tls->find_client()) {
            server_.show_certificate(id, *subject);
        }
    }
    if (!was_open && !connection.tls->failure().empty()) {
        server_.handshake_failed(id, connection.tls->failure(), now);
    }
    if (!plain_.empty()) server_.receive(id, plain_, now);
    write(id, now);  // also sends handshake messages
    if (!goes_on && connections_.contains(id)) close(id);
}

void Sockets::read(ConnectionId id, Connection& connection, base::Nanos now) {
    const ssize_t got =
        recv(connection.socket.get(), scratch_.data(), scratch_.size(), MSG_DONTWAIT);
    if (got > 0) {
        const std::string_view bytes(scratch_.data(), static_cast<std::size_t>(got));
        return connection.tls ? receive_sealed(id, connection, bytes, now)
                              : server_.receive(id, bytes, now);
    }
    if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
    // A client that sent a four-letter command may half-close the connection and await the
    // response.
    connection.is_half_closed = true;
    if (got < 0 || !server_.output(id, now).ends) return close(id);
    write(id, now);
}

void Sockets::write(ConnectionId id, base::Nanos now) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) return;
    Connection& connection = found->second;
    bool is_full = false;
    while (true) {
        const Server::Output output = server_.output(id, now);
        std::string_view next = output.bytes;
        if (connection.tls) {
            if (connection.tls->waiting().empty() && connection.tls->is_open() && !next.empty()) {
                next = next.substr(0, sealed_at_once);
                connection.tls->seal(next);
                server_.sent(id, next.size(), now);
            }
            next = connection.tls->waiting();
        }
        if (next.empty()) {
            if (output.ends) return close(id);
            break;
        }
        const ssize_t sent =
            send(connection.socket.get(), next.data(), next.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0 && errno == EINTR) continue;
        is_full = sent < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
        if (is_full) break;
        if (sent < 0) return close(id);
        if (connection.tls) {
            connection.tls->written(static_cast<std::size_t>(sent));
        } else {
            server_.sent(id, static_cast<std::size_t>(sent), now);
        }
    }
    const std::uint32_t reads =
        server_.wants_more(id) && !connection.is_half_closed ? std::uint32_t{EPOLLIN} : 0;
    const std::uint32_t wanted = reads | (is_full ? std::uint32_t{EPOLLOUT} : 0);
    if (std::exchange(connection.wanted, wanted) != wanted) {
        watch(connection.socket.get(), id, wanted, false);
    }
}

void Sockets::close(ConnectionId id) {
    const auto connection = connections_.find(id);
    if (TlsStream* tls = connection->second.tls.get()) {
        tls->send_close_notify();
        // Send the close_notify alert on a best-effort basis, without blocking.
        const std::string_view last = tls->waiting();
        (void)!send(connection->second.socket.get(), last.data(), last.size(),
                    MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    const auto of_address = by_address_.find(connection->second.address);
    if (--of_address->second == 0) by_address_.erase(of_address);
    connections_.erase(connection);
    server_.disconnected(id);
}

}  // namespace quorate::zookeeper
