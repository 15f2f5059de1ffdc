#include "apps/page/listeners.h"

#include <arpa/inet.h>
#include <strings.h>

#include <cerrno>
#include <system_error>

#include "apps/common/encoding.h"
#include "support/address_lookup.h"
#include "support/host_text.h"
#include "support/number.h"

namespace quorate::apps::page {

namespace {

std::string numeric_host(const addrinfo& where) {
    char digits[NI_MAXHOST] = "";
    getnameinfo(where.ai_addr, where.ai_addrlen, digits, sizeof digits, nullptr, 0, NI_NUMERICHOST);
    return digits;
}

/// Adds a socket that listens on the numeric address `host` at `all.port`, and stores the port that
/// it received. Returns 0, or errno if that fails.
int add_listener(const std::string& host, Listeners& all) {
    const support::AddressLookup lookup(host.c_str(), std::to_string(all.port).c_str(),
                                        AI_NUMERICHOST);
    if (!lookup) return EADDRNOTAVAIL;
    const addrinfo& where = lookup.first();
    http::Socket listener(
        [&] { return socket(where.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); });
    if (!listener) return errno;
    const int fd = listener.get();
    const int on = 1;
    const int off = 0;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (where.ai_family == AF_INET6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    sockaddr_in6 bound{};  // large enough for IPv4, whose port is at the same offset
    socklen_t size = sizeof bound;
    if (bind(fd, where.ai_addr, where.ai_addrlen) != 0 || listen(fd, SOMAXCONN) != 0 ||
        getsockname(fd, reinterpret_cast<sockaddr*>(&bound), &size) != 0) {
        return errno;
    }
    all.sockets.push_back(std::move(listener));
    all.port = ntohs(bound.sin6_port);
    all.on_loopback = support::is_loopback(host);
    return 0;
}

std::string explain_bind_error(int error) {
    const std::string text = std::generic_category().message(error);
    switch (error) {
        case EADDRINUSE:
            return text + "; stop the program that uses this port, or choose another port";
        case EACCES:
            return text + "; a port below 1024 needs root or CAP_NET_BIND_SERVICE";
        case EADDRNOTAVAIL:
            return text + "; no interface of this machine has that address";
        case EAFNOSUPPORT:
            return text + "; IPv6 is disabled on this machine, so use an IPv4 address";
        default:
            return text;
    }
}

}  // namespace

Result<Listeners> listen_on(const std::string& address) {
    Listeners all;
    const std::size_t colon = address.rfind(':');
    const auto port = support::parse_number<std::uint16_t>(address.substr(colon + 1));
    all.host = address.starts_with("*:") ? "0.0.0.0" : address.substr(0, colon);
    const std::string host = support::without_brackets(all.host);
    if (colon == std::string::npos || host.empty() || address.find('/') != std::string::npos ||
        (host == all.host && host.find(':') != std::string::npos) || !port) {
        return Error{ErrorCode::bad_argument,
                     "invalid --listen " + quoted(address) +
                         ": expected HOST:PORT, such as 127.0.0.1:8800 or [::1]:8800"};
    }
    all.port = *port;
    if (const auto padded = support::find_octal_problem(host)) {
        return Error{ErrorCode::bad_argument,
                     "invalid --listen " + quoted(address) + ": " + *padded};
    }
    const auto cannot = [&address](const std::string& why) {
        return Error{ErrorCode::cannot_bind, "cannot listen on " + address + " (--listen): " + why};
    };

    // Browsers and proxies try either address for localhost, whatever the hosts file contains.
    const bool is_localhost = strcasecmp(host.c_str(), "localhost") == 0;
    std::vector<std::string> candidates{"127.0.0.1", "::1"};
    if (!is_localhost) {
        const support::AddressLookup lookup(host.c_str(), nullptr);
        if (!lookup) return cannot("cannot resolve " + quoted(host) + ": " + lookup.error());
        candidates.clear();
        for (const addrinfo* each : lookup.all()) candidates.push_back(numeric_host(*each));
    }
    int error = 0;
    for (const std::string& candidate : candidates) {
        error = add_listener(candidate, all);
        if (error == 0 && !is_localhost) break;
        if (error != 0 && error != EADDRNOTAVAIL && error != EAFNOSUPPORT)
            return cannot(explain_bind_error(error));
    }
    if (all.sockets.empty()) return cannot(explain_bind_error(error));
    return all;
}

}  // namespace quorate::apps::page
