// Tracks the advertised endpoint of a member that listens on a wildcard address, as the host's
// addresses change.
//
// The endpoint is normally the one that a newly started member would choose (advertised.h).
// However, the member keeps its address while the host has that address and a peer on another host
// is connected to it. The member also keeps its address if the new choice is the loopback or would
// take the member off the beacon's configured interface, as happens between two DHCP leases.
//
// Floating addresses are avoided (floating_addresses.h). In two cases the member moves even though
// peers use its current address: when that address turns out to be floating, and when the host
// regains the address whose loss had forced the member to move.
//
// If neither a seed nor a route shows which of several networks the peers are on, the beacon runs
// on all of them, and the member chooses the network on which it hears the group.
//
//   own.refresh();                                              // on a Refresher's thread
//   if (const auto change = own.follow(now, is_reached_at)) …   // in each worker iteration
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
#include "net/addresses/refresher.h"

namespace quorate::net {

class OwnEndpoint final : public Refreshed {
public:
    /// `wildcard` is the bound endpoint. `chosen` is the endpoint that is advertised at first.
    OwnEndpoint(const std::string& wildcard, PeerLocationHints surroundings, std::string chosen);

    /// Queries the kernel and stores the result for follow(). Returns false if the query failed, or
    /// a floating address is waiting out FloatingAddresses::replacement_delay. Allocates.
    bool refresh() override;

    // ---- called on the worker thread ----
    const std::string& get() const { return endpoint_; }
    /// Records the local address at which the group's beacon was heard (BeaconLine::heard_at()), as
    /// a hint for choosing the endpoint. The hint is ignored if the member has seeds or the host
    /// does not have that address.
    void hear_at(const std::string& host);
    /// A callback that returns whether another host is connected to the given local address.
    using IsReachedAt = std::function<bool(const SocketAddress&)>;
    struct Change {
        /// The advertised address, to be used as the source of outgoing connections. Unset if it is
        /// the loopback or the host does not have it.
        std::optional<AssignedAddress> source;
        /// Local addresses whose connections must be redialled
        std::vector<SocketAddress> abandoned;
    };
    /// Applies the latest refresh() and hear_at(), and moves the endpoint if necessary. Returns a
    /// Change if the endpoint has moved, or if the host has regained the endpoint's address after
    /// losing it. Otherwise returns nullopt. Never blocks. Allocates only after a refresh() or a
    /// new hint, and once a second while a move is postponed.
    std::optional<Change> follow(base::Nanos now, const IsReachedAt& is_reached_at);

private:
    struct Seen {
        std::string choice;  ///< the preferred endpoint; empty if there is none to move to
        std::vector<SocketAddress> addresses;
        FloatingAddresses floating;
    };
    bool has(const SocketAddress& address) const;
    std::string choose() const;
    bool may_stay(const SocketAddress& choice, const IsReachedAt& is_reached_at) const;

    const bool v6_;
    const std::uint16_t port_;
    const PeerLocationHints surroundings_;
    FloatingAddresses floating_;  ///< only refresh() uses it
    /// True once the chosen address has been on the interface that is configured for the beacon.
    /// From then on, addresses of other interfaces are not chosen. Only refresh() uses this flag.
    bool was_on_named_ = false;
    io::Mutex mutex_;
    Seen news_;  ///< the latest result of refresh(); guarded by mutex_
    std::atomic<bool> has_news_{false};
    Seen seen_;
    std::string heard_at_;
    std::string endpoint_;
    SocketAddress address_;  ///< the address of endpoint_
    bool in_gap_ = false;    ///< true while the host does not have address_
    /// The last address that the member abandoned because the host lost it.
    std::optional<SocketAddress> lost_;
    base::Nanos decide_at_ = base::never;
};

}  // namespace quorate::net
