// Lists the addresses of this host's interfaces, with the properties that getifaddrs(3) omits.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "net/addresses/address.h"

namespace quorate::net {

struct AssignedAddress {
    SocketAddress address;  ///< the port is always 0
    unsigned interface = 0;
    unsigned prefix_length = 0;
    /// True for an IPv4 secondary address. The kernel selects one as a source address only if a
    /// route names it.
    bool secondary = false;
    bool deprecated = false;    ///< the address's preferred lifetime has expired
    bool dynamic = false;       ///< the address has a finite lifetime, as with DHCP or SLAAC
    std::uint32_t created = 0;  ///< the time of assignment, in hundredths of a second since boot

    /// Returns whether `other` is in this address's subnet.
    bool covers(const SocketAddress& other) const;
    /// Returns whether the address is a /32 or a /128.
    bool is_host_only() const;
};

/// Returns all addresses except loopback and IPv6 link-local ones. Returns nullopt if the kernel
/// cannot be queried, or if an address change interrupts the query. Allocates.
std::optional<std::vector<AssignedAddress>> assigned_addresses();

/// Returns the source address for traffic to `to`, or nullopt to let the kernel choose.
///
/// Overrides the kernel only if it would choose an unadvertised address in the same subnet as an
/// `advertised` one. The advertised address is then returned, because the unadvertised one may be
/// blocked by the peer's firewall, or move to another host at a failover.
std::optional<SocketAddress> choose_source(std::span<const AssignedAddress> advertised,
                                           const SocketAddress& to);

/// Binds `socket` to `source` before connect(). Returns false if that fails.
bool bind_source(int socket, const SocketAddress& source);

}  // namespace quorate::net
