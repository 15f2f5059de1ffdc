// Distinguishes a host's own addresses from floating ones, such as the service address of an active
// controller. A member must not advertise an address that moves to another host at a failover.
//
// The kernel has no flag for this, so the order of assignment decides. An address counts as
// floating if it was added to an interface that already had an address of the same subnet, or if it
// is a /32 or /128 beside another address. The earlier address is its base.
//
// Renumbering can look the same: the new address is added, then the old one is removed. So an
// address that has lost its base takes the base's place: at once if it is dynamic, otherwise after
// a delay. Any replacement gives way if the base returns.
//
// A value: no system calls.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "base/time.h"
#include "net/addresses/assigned_addresses.h"

namespace quorate::net {

/// Whether an address is the source of a route to the group, or only the first of an interface.
enum class SelectedBy { interface, route };

class FloatingAddresses {
public:
    /// Outlasts a short gap, and the lease of a member that the gap has cut off, at whose end the
    /// floating address is removed.
    static constexpr base::Nanos replacement_delay = std::chrono::seconds(3);

    /// `present`: all addresses that the host has at `now`.
    void update(std::vector<AssignedAddress> present, base::Nanos now);

    /// Returns the address to advertise in place of `chosen`: its base if it floats,
    /// otherwise `chosen`. Returns nullopt while it waits to replace a missing base.
    std::optional<SocketAddress> own_for(const SocketAddress& chosen,
                                         SelectedBy by = SelectedBy::interface) const;
    /// Returns whether a later update() may change own_for() even if no address changes.
    bool waits() const;
    /// Returns null if the host does not have `address`.
    const AssignedAddress* assigned(const SocketAddress& address) const;

private:
    struct Entry {
        AssignedAddress assigned;
        std::optional<SocketAddress> base = {};  ///< kept while the base is missing: it may return
        base::Nanos base_lost_at = base::never;
        bool follows_base = false;  ///< it was added after its base was removed, so it never waits
    };
    const Entry* find(const SocketAddress& address) const;
    bool has_base(const Entry& entry) const { return entry.base && find(*entry.base) != nullptr; }
    bool is_waiting(const Entry& entry) const;
    Entry classify(const AssignedAddress& added);

    std::vector<Entry> entries_;
    std::vector<AssignedAddress> removed_;  ///< recent own addresses, newest first
    base::Nanos now_{};
};

}  // namespace quorate::net
