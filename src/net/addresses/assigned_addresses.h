// The addresses assigned to this host's interfaces, with the properties that getifaddrs(3) omits.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "net/addresses/address.h"

namespace quorate::net {

struct AssignedAddress {
    SocketAddress address;  ///< with port 0
    unsigned interface = 0;
    unsigned prefix_length = 0;
    bool secondary = false;     ///< IPv4: the kernel uses it as a source only if a route names it
    bool deprecated = false;    ///< its preferred lifetime is over
    bool dynamic = false;       ///< it has a finite lifetime, as from DHCP or SLAAC
    std::uint32_t created = 0;  ///< in hundredths of a second since boot

    /// Returns whether `other` is in this address's subnet.
    bool covers(const SocketAddress& other) const;
    /// Returns whether it is a /32 or a /128.
    bool is_host_only() const;
};

/// Returns all addresses except loopback and IPv6 link-local ones, or nullopt if the kernel cannot
/// be queried. Allocates.
std::optional<std::vector<AssignedAddress>> assigned_addresses();

/// Binds `socket` to `own` if the kernel would otherwise connect it to `to` from another address of
/// the same subnet. That may be a floating address, whose removal would cut the connection. Does
/// nothing while the host does not have `own`.
void bind_source(int socket, const AssignedAddress& own, const SocketAddress& to);

}  // namespace quorate::net
