#include "net/addresses/listening.h"

#include <net/if.h>

#include <cerrno>
#include <cstring>

#include "io/machine_refusals.h"
#include "net/addresses/interfaces.h"
#include "net/addresses/resolver.h"
#include "support/safe_text.h"

namespace quorate::net {

namespace {

constexpr int waiting_connections = 1024;

/// Returns the IPv4 address of the interface named `where.host`, or nullopt if there is none.
std::optional<SocketAddress> address_of_interface(const HostPort& where) {
    for (const Interface& each : interfaces()) {
        if (each.name != where.host) continue;
        auto address = numeric_address({each.address, where.port});
        if (address && address->family() == AF_INET) return address;
    }
    return std::nullopt;
}

std::optional<SocketAddress> address_of_host(const HostPort& where) {
    if (where.host == "*") return numeric_address({"0.0.0.0", where.port});
    if (auto digits = numeric_address(where)) return digits;
    if (if_nametoindex(where.host.c_str()) != 0) return address_of_interface(where);
    const auto found = resolve_blocking(where.host);
    return found ? numeric_address({found->host(), where.port}) : std::nullopt;
}

}  // namespace

Error cannot_bind(const ConfiguredAddress& given, const char* why) {
    return {ErrorCode::cannot_bind, "cannot listen on " + support::excerpt(given.address) + ": " +
                                        why + "; choose another address or port with " +
                                        given.option};
}

Error cannot_bind(const ConfiguredAddress& given, int error) {
    if (error == EMFILE || error == ENFILE) {
        return io::no_descriptors("listening on " + support::excerpt(given.address));
    }
    return cannot_bind(given, std::strerror(error));
}

Result<SocketAddress> find_own_address(const HostPort& where, const ConfiguredAddress& given) {
    if (auto address = address_of_host(where)) return *address;
    return cannot_bind(given, "no such host, and no IPv4 interface of that name");
}

Result<Fd> listen_on(const std::string& listen, std::uint8_t dscp) {
    const auto where = base::parse_endpoint(listen);
    if (!where) {
        return Error{ErrorCode::bad_argument, "invalid listen address \"" +
                                                  support::excerpt(listen) +
                                                  "\": expected tcp://HOST:PORT"};
    }
    return listen_on(*where, {listen}, dscp);
}

Result<Fd> listen_on(const HostPort& where, const ConfiguredAddress& given, std::uint8_t dscp) {
    const auto address = find_own_address(where, given);
    if (!address) return address.error();
    Fd socket = open_socket(address->family(), SOCK_STREAM);
    if (!socket) return cannot_bind(given, errno);
    set_socket_option(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
    if (dscp != 0) set_dscp(socket.get(), dscp);
    // Let a socket on the IPv6 wildcard accept IPv4 connections too.
    if (address->family() == AF_INET6)
        set_socket_option(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (bind(socket.get(), address->get(), address->length) != 0 ||
        ::listen(socket.get(), waiting_connections) != 0) {
        return cannot_bind(given, errno);
    }
    return socket;
}

}  // namespace quorate::net
