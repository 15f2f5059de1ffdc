// Distinguishes a host's own addresses from floating ones, such as the service address of an active
// controller. A member must not advertise an address that moves to another host at a failover.
//
// The kernel has no flag for this, so the order of assignment decides. An address counts as
// floating if it was added to an interface that already had an address of the same subnet, or if it
// is a /32 or /128 beside another address. The earlier address is its base.
//
// Renumbering a host can look the same: the new address is added, then the old one is removed. So
// when a base disappears, its floating address is treated as the host's own. That happens at once
// if the address is dynamic (DHCP, SLAAC), and otherwise after replacement_delay. If the base
// returns, the address counts as floating again.
//
// The class makes no system calls: the caller passes in the addresses and the time.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "base/time.h"
#include "net/addresses/assigned_addresses.h"

namespace quorate::net {

/// How an address was selected: as the first address of an interface, or as the source address of a
/// route to the group.
enum class SelectedBy { interface, route };

class FloatingAddresses {
public:
    /// How long a static floating address waits, after its base has disappeared, before it counts
    /// as the host's own. The delay outlasts a brief loss of the base. If the loss disconnects a
    /// leader, its lease normally expires within the delay too. The former leader can then remove
    /// its service address before the member would advertise that address.
    static constexpr base::Nanos replacement_delay = std::chrono::seconds(3);

    /// Updates the classification. `present` must list all addresses that the host has at time
    /// `now`.
    void update(std::vector<AssignedAddress> present, base::Nanos now);

    /// Returns the address to advertise in place of `chosen`: normally its base if `chosen` is
    /// floating, and otherwise `chosen` itself. A floating address is kept if it is an IPv4
    /// secondary, if its base is deprecated, or if a route selected it and its base is in another
    /// subnet. Returns nullopt while a floating address whose base has disappeared is waiting out
    /// replacement_delay.
    std::optional<SocketAddress> own_for(const SocketAddress& chosen,
                                         SelectedBy by = SelectedBy::interface) const;
    /// Returns whether a later update() may change own_for() even if no address changes.
    bool waits() const;
    /// Returns the properties of `address`, or null if the host does not have it.
    const AssignedAddress* assigned(const SocketAddress& address) const;

private:
    struct Entry {
        AssignedAddress assigned;
        /// The base of a floating address; unset if the address is not floating. It stays set while
        /// the host lacks the base, in case the base returns.
        std::optional<SocketAddress> base = {};
        base::Nanos base_lost_at = base::never;
        /// True if the address was added after its base had been removed. It then replaces the base
        /// without waiting for replacement_delay.
        bool follows_base = false;
    };
    const Entry* find(const SocketAddress& address) const;
    bool has_base(const Entry& entry) const { return entry.base && find(*entry.base) != nullptr; }
    bool is_waiting(const Entry& entry) const;
    Entry classify(const AssignedAddress& added);

    std::vector<Entry> entries_;
    /// Recently removed non-floating addresses, newest first. One of them can still become the base
    /// of an address that is added later.
    std::vector<AssignedAddress> removed_;
    base::Nanos now_{};
};

}  // namespace quorate::net
