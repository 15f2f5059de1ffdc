#include "net/addresses/address.h"

#include <netdb.h>

#include <cerrno>
#include <cstring>

#include "support/address_lookup.h"

namespace quorate::net {

SocketAddress SocketAddress::of(const sockaddr* address) {
    SocketAddress copy;
    copy.length = address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::memcpy(&copy.storage, address, copy.length);
    return copy;
}

std::string SocketAddress::host() const {
    char text[NI_MAXHOST] = {};
    if (getnameinfo(get(), length, text, sizeof text, nullptr, 0, NI_NUMERICHOST) != 0) return {};
    return text;
}

bool SocketAddress::operator==(const SocketAddress& other) const {
    if (family() != other.family()) return false;
    if (family() == AF_INET) {
        return v4().sin_port == other.v4().sin_port &&
               v4().sin_addr.s_addr == other.v4().sin_addr.s_addr;
    }
    return v6().sin6_port == other.v6().sin6_port &&
           v6().sin6_scope_id == other.v6().sin6_scope_id &&
           std::memcmp(&v6().sin6_addr, &other.v6().sin6_addr, sizeof(in6_addr)) == 0;
}

std::optional<SocketAddress> numeric_address(const HostPort& where) {
    const support::AddressLookup lookup(where.host.c_str(), std::to_string(where.port).c_str(),
                                        AI_NUMERICHOST | AI_NUMERICSERV);
    if (!lookup) return std::nullopt;
    return SocketAddress::of(lookup.first().ai_addr);
}

std::optional<SocketAddress> fixed_address(const HostPort& where) {
    auto digits = numeric_address(where);
    if (digits && is_link_local(*digits) && digits->v6().sin6_scope_id == 0) return std::nullopt;
    return digits;
}

SocketAddress with_port(SocketAddress address, std::uint16_t port) {
    if (address.family() == AF_INET6) {
        reinterpret_cast<sockaddr_in6&>(address.storage).sin6_port = htons(port);
    } else {
        reinterpret_cast<sockaddr_in&>(address.storage).sin_port = htons(port);
    }
    return address;
}

bool same_host(const SocketAddress& one, const SocketAddress& other) {
    const auto as_v6 = [](const SocketAddress& address) {
        if (address.family() == AF_INET6) return address.v6().sin6_addr;
        in6_addr mapped{};  // ::ffff:a.b.c.d
        mapped.s6_addr[10] = mapped.s6_addr[11] = 0xff;
        std::memcpy(&mapped.s6_addr[12], &address.v4().sin_addr, sizeof(in_addr));
        return mapped;
    };
    const in6_addr first = as_v6(one);
    const in6_addr second = as_v6(other);
    return std::memcmp(&first, &second, sizeof first) == 0;
}

bool is_link_local(const SocketAddress& address) {
    return address.family() == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&address.v6().sin6_addr) != 0;
}

bool is_multicast(const SocketAddress& address) {
    if (address.family() == AF_INET6) return IN6_IS_ADDR_MULTICAST(&address.v6().sin6_addr) != 0;
    return IN_MULTICAST(ntohl(address.v4().sin_addr.s_addr));
}

namespace {

template <class Ask>
std::optional<SocketAddress> ask_for_address(Ask ask, int socket) {
    SocketAddress told;
    told.length = sizeof told.storage;
    if (ask(socket, reinterpret_cast<sockaddr*>(&told.storage), &told.length) != 0) {
        return std::nullopt;
    }
    return told;
}

}  // namespace

std::optional<SocketAddress> local_address(int socket) {
    return ask_for_address(getsockname, socket);
}

std::optional<SocketAddress> remote_address(int socket) {
    return ask_for_address(getpeername, socket);
}

Fd open_socket(int family, int type) {
    return Fd([&] { return ::socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); });
}

bool set_socket_option(int socket, int level, int option, int value) {
    return setsockopt(socket, level, option, &value, sizeof value) == 0;
}

int connect_error(int socket) {
    int error = 0;
    socklen_t size = sizeof error;
    if (getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) != 0) return errno;
    const auto local = local_address(socket);
    return error == 0 && local && local == remote_address(socket) ? ECONNREFUSED : error;
}

void send_handshake(const Fd& socket, std::string_view bytes) {
    if (!bytes.empty())
        (void)::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

void set_dscp(int socket, std::uint8_t dscp) {
    // An IPv6 socket uses the first option for IPv4 peers. An IPv4 socket rejects the second.
    set_socket_option(socket, IPPROTO_IP, IP_TOS, dscp << 2);
    set_socket_option(socket, IPPROTO_IPV6, IPV6_TCLASS, dscp << 2);
}

}  // namespace quorate::net
