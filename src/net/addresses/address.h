// Socket addresses, and file descriptors with an owner. Any thread; never blocks.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/endpoint.h"
#include "io/descriptor.h"

namespace quorate::net {

using base::HostPort;

/// A socket address with its length.
struct SocketAddress {
    sockaddr_storage storage{};
    socklen_t length = 0;

    static SocketAddress of(const sockaddr* address);  ///< `address` must be IPv4 or IPv6
    const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
    int family() const { return storage.ss_family; }
    const sockaddr_in& v4() const { return reinterpret_cast<const sockaddr_in&>(storage); }
    const sockaddr_in6& v6() const { return reinterpret_cast<const sockaddr_in6&>(storage); }
    /// The host in digits, without brackets.
    std::string host() const;
    std::uint16_t port() const {
        return ntohs(family() == AF_INET6 ? v6().sin6_port : v4().sin_port);
    }
    /// IPv6: the interface, by index, that a link-local address is to be taken on.
    void set_scope(unsigned interface) {
        reinterpret_cast<sockaddr_in6&>(storage).sin6_scope_id = interface;
    }
    bool operator==(const SocketAddress& other) const;
};

/// Digits only, so that nothing is asked of a name server; nothing for names.
std::optional<SocketAddress> numeric_address(const HostPort& where);
/// Likewise, but nothing for digits that don't say where either: a link-local address (fe80::/10)
/// means something on one link alone, and without its interface nobody knows which.
std::optional<SocketAddress> fixed_address(const HostPort& where);

SocketAddress with_port(SocketAddress address, std::uint16_t port);

/// Whatever the ports are, and also where one is an IPv4 address as a socket of IPv6 shows it.
bool same_host(const SocketAddress& one, const SocketAddress& other);

bool is_link_local(const SocketAddress& address);
bool is_multicast(const SocketAddress& address);

/// Of the socket's own end, and of the one it is connected to; nothing where there is none.
std::optional<SocketAddress> local_address(int socket);
std::optional<SocketAddress> remote_address(int socket);

using Fd = io::Descriptor;

/// Opens a non-blocking socket. On failure, returns an empty Fd and sets errno.
Fd open_socket(int family, int type);
/// Sets an integer socket option. On failure, returns false and sets errno.
bool set_socket_option(int socket, int level, int option, int value);
/// Returns a socket option, or a value of all zeros on failure.
template <class Value>
Value get_socket_option(int socket, int level, int option) {
    Value value{};
    socklen_t size = sizeof value;
    getsockopt(socket, level, option, &value, &size);
    return value;
}
/// Returns the errno value with which a non-blocking connect() has ended, or 0 for success. If a
/// local port has no listener, TCP may connect the socket to itself, which counts as ECONNREFUSED.
int connect_error(int socket);

/// Sends handshake bytes. Ignores the result, since a new connection's send buffer has space for
/// them.
void send_handshake(const Fd& socket, std::string_view bytes);
/// Marks the packets of an IPv4 or IPv6 socket with a differentiated services code point.
void set_dscp(int socket, std::uint8_t dscp);

}  // namespace quorate::net
