// Chooses the endpoint that a member advertises, which is where other members connect to it.
#pragma once

#include <string>
#include <vector>

#include "net/addresses/floating_addresses.h"
#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::net {

/// Hints about where a member's peers are. On a host with several addresses, the member advertises
/// the address that faces the peers.
struct PeerLocationHints {
    std::string interface = {};  ///< the beacon's interface; empty if not configured
    /// The addresses of the seeds, followed by the beacon's address, each as HOST:PORT. Host names
    /// are not resolved.
    std::vector<std::string> places = {};
};
PeerLocationHints surroundings_of(const MemberOptions& member);

struct SelectedAddress {
    std::string host;  ///< a numeric IP address
    SelectedBy by = SelectedBy::interface;
};
/// Chooses an address of this host to advertise in place of a wildcard. Tries, in order: the
/// beacon's interface, the routes to the seeds and the beacon, the default interface, any interface
/// that is up, and the loopback. The result may be a floating address (floating_addresses.h). `v6`
/// is true if the wildcard accepts IPv6 as well as IPv4.
SelectedAddress choose_own_address(const PeerLocationHints& surroundings, bool v6);

/// Classifies the host's current addresses as its own or as floating, that is, liable to move to
/// another host at a failover. Uses only the current addresses, not the history of changes.
FloatingAddresses present_floating_addresses();

/// Returns the endpoint to advertise: `advertise` if the user has set it, otherwise `bound`, the
/// numeric endpoint on which the member listens. Replaces a wildcard with an address of this host,
/// and strips the interface from a link-local address, since interface names differ between hosts.
/// Fails with bad_argument if `advertise` is not an endpoint that can be dialled.
Result<std::string> choose_advertised(const std::string& bound, const std::string& advertise,
                                      const PeerLocationHints& surroundings);

}  // namespace quorate::net
