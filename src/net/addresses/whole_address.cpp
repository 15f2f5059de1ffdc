#include <fnmatch.h>

#include "net/addresses/advertised.h"
#include "net/addresses/interfaces.h"
#include "net/addresses/listening.h"
#include "quorate/address.h"
#include "support/address_lookup.h"
#include "support/safe_text.h"

namespace quorate {

namespace {

/// Returns the address that a member listening on all addresses would advertise.
std::string usual_own_host() {
    for (const char* all : {"tcp://0.0.0.0:1", "tcp://[::]:1"}) {
        const auto chosen = net::choose_advertised(all, "", {});
        const auto where = chosen ? base::parse_endpoint(*chosen) : std::nullopt;
        if (where && !net::is_loopback(where->host)) return where->host;
    }
    return "127.0.0.1";  // without a network, only local processes can connect
}

Result<std::string> find_host(const std::string& given) {
    if (given == "*" || net::is_wildcard(given)) return usual_own_host();
    if (given.find('*') == given.npos) return given;
    for (const net::Interface& each : net::interfaces()) {
        if (each.up && fnmatch(given.c_str(), each.address.c_str(), 0) == 0) return each.address;
    }
    return Error{ErrorCode::bad_argument,
                 "no address of this machine matches " + support::excerpt(given)};
}

Result<std::uint16_t> find_free_port() {
    const auto listener = net::listen_on("tcp://*:0");
    if (!listener) return listener.error();
    return net::local_address(listener->get())->port();
}

}  // namespace

Result<std::string> address(const std::string& part) {
    auto where = base::parse_partial_address(part);
    if (const auto padded = where ? support::find_octal_problem(where->host) : std::nullopt)
        return Error{ErrorCode::bad_argument,
                     "invalid address \"" + support::excerpt(part) + "\": " + *padded};
    if (!where || (where->ipv6() && !net::numeric_address(*where))) {
        return Error{ErrorCode::bad_argument, "invalid address \"" + support::excerpt(part) +
                                                  "\": expected HOST, PORT or HOST:PORT"};
    }
    auto host = find_host(where->host);
    if (!host) return host.error();
    where->host = std::move(*host);
    if (where->port == 0) {
        const auto port = find_free_port();
        if (!port) return port.error();
        where->port = *port;
    }
    return where->text();
}

}  // namespace quorate
