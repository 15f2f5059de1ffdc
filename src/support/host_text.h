// Extracts and classifies the host of an endpoint. Never blocks.
#pragma once

#include <netinet/in.h>

#include <string>
#include <string_view>

#include "support/address_lookup.h"

namespace quorate::support {

/// Returns an IPv6 address without its brackets, and any other host unchanged.
inline std::string without_brackets(std::string_view host) {
    const bool has_brackets = host.starts_with('[') && host.ends_with(']');
    return std::string(has_brackets ? host.substr(1, host.size() - 2) : host);
}

/// Returns the HOST of tcp://HOST:PORT or HOST:PORT, without brackets. Does not validate it.
inline std::string host_in(std::string_view endpoint) {
    constexpr std::string_view scheme = "tcp://";
    if (endpoint.starts_with(scheme)) endpoint.remove_prefix(scheme.size());
    return without_brackets(endpoint.substr(0, endpoint.rfind(':')));
}

/// Returns true for "localhost", and for a numeric loopback address with or without brackets. That
/// includes an IPv4 loopback address in IPv6 notation, such as ::ffff:127.0.0.1.
inline bool is_loopback(std::string_view host) {
    if (host == "*") return false;  // glibc resolves it to the loopback address.
    const AddressLookup lookup(without_brackets(host).c_str(), nullptr, AI_NUMERICHOST);
    if (!lookup) return host == "localhost";
    const sockaddr* const address = lookup.first().ai_addr;
    if (address->sa_family == AF_INET) {
        const in_addr& four = reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
        return ntohl(four.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    }
    const in6_addr& six = reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
    return IN6_IS_ADDR_LOOPBACK(&six) ||
           (IN6_IS_ADDR_V4MAPPED(&six) && six.s6_addr[12] == IN_LOOPBACKNET);
}

}  // namespace quorate::support
