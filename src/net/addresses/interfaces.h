// This host's network interfaces and their addresses, as they are at the moment of asking.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "net/addresses/address.h"
#include "support/host_text.h"

namespace quorate::net {

struct Interface {
    std::string name;
    unsigned index = 0;   ///< the kernel's number for it; 0: it has just gone
    std::string address;  ///< in digits, without a scope
    bool up = false;      ///< and its cable is plugged in, as far as it knows
    bool multicast = false;
    bool loopback = false;

    /// Whether `host` is its name, or its address (for a scope: on this very interface).
    bool is(const std::string& host) const;
};

/// One for each address, and one without an address for an interface that has none.
std::vector<Interface> interfaces();

/// The one that datagrams for everywhere else leave by, as the routes of IPv4 say; empty: none.
std::string default_interface();
/// The address of this host that others see who are at `there`: the kernel says so when a datagram
/// socket is connected, and sends nothing. Nothing: no network leads there.
std::optional<SocketAddress> own_address_towards(const SocketAddress& there);

/// The host in digits, for comparison: without a scope; as it is where it is a name.
std::string without_scope(const std::string& host);

bool is_wildcard(const std::string& host);
using support::is_loopback;
/// Returns whether `host` is the loopback, or the numeric address or name of an interface.
bool is_of_this_host(const std::string& host);

}  // namespace quorate::net
