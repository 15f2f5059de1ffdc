// The endpoint of a member that listens on a wildcard, while the addresses of its host change.
//
// It is what a start would choose now (advertised.h), with two exceptions. An address stays while
// the host has it and another host is connected to it. And between two leases it stays, too, where
// the choice would fall on the loopback, or leave the interface that was named.
//
// A floating address is not chosen (floating_addresses.h). An address that the member had to leave
// because the host lost it is taken again when it returns, even if the replacement is in use.
//
// Where neither a seed nor a route says on which of several networks the others are, the beacon is
// on all of them, and the choice is the one on which the group is heard.
//
//   own.look(interfaces());                                     // on the AddressWatch's thread
//   if (const auto change = own.follow(now, is_reached_at)) …   // on the worker's, in each turn
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/mutex.h"
#include "net/addresses/advertised.h"
#include "net/addresses/interfaces.h"

namespace quorate::net {

class OwnEndpoint {
public:
    /// `wildcard`: as it was bound; `chosen`: what it stands for at the start.
    OwnEndpoint(const std::string& wildcard, Surroundings surroundings, std::string chosen);

    /// One thread, any; asks the kernel, and allocates. `all`: what the host has now. Returns
    /// false if the caller must call again soon, even if nothing changes.
    bool look(const std::vector<Interface>& all);

    // ---- the worker's ----
    const std::string& get() const { return endpoint_; }
    /// `host`: BeaconLine::heard_at(). Only a hint: it counts if this host has that address.
    void hear_at(const std::string& host);
    /// Whether another host is connected to that address of this one.
    using IsReachedAt = std::function<bool(const SocketAddress&)>;
    struct Change {
        std::optional<AssignedAddress> source;  ///< get()'s address, unless it is the loopback
        std::vector<SocketAddress> abandoned;   ///< connections from these must be dialled again
    };
    /// Returns a Change if get() has just changed, or if its address has returned after a gap.
    /// Never waits; allocates only for a change.
    std::optional<Change> follow(base::Nanos now, const IsReachedAt& is_reached_at);

private:
    struct Seen {
        std::string choice;  ///< empty: nothing to move to
        std::vector<SocketAddress> addresses;
        FloatingAddresses floating;
    };
    bool has(const SocketAddress& address) const;
    std::string choose() const;
    bool may_stay(const SocketAddress& choice, const IsReachedAt& is_reached_at) const;

    const bool v6_;
    const std::uint16_t port_;
    const Surroundings surroundings_;
    FloatingAddresses floating_;  ///< only look() uses it
    bool was_on_named_ = false;   ///< look()'s: the choice was once on the interface that was named
    io::Mutex mutex_;
    Seen news_;  ///< under the mutex
    std::atomic<bool> has_news_{false};
    Seen seen_;
    std::string heard_at_;
    std::string endpoint_;
    SocketAddress address_;  ///< of the endpoint
    bool in_gap_ = false;    ///< the host does not have address_
    /// The last address that was left because the host lost it.
    std::optional<SocketAddress> lost_;
    base::Nanos decide_at_ = base::never;
};

}  // namespace quorate::net
