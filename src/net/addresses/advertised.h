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
    /// The seeds and then the beacon, as HOST:PORT. Host names are not resolved.
    std::vector<std::string> places = {};
};
PeerLocationHints surroundings_of(const MemberOptions& member);

struct SelectedAddress {
    std::string host;  ///< a numeric IP address
    SelectedBy by = SelectedBy::interface;
};
/// Returns the address that interfaces and routes select for a wildcard. The result may be a
/// floating address. `v6` is true if the wildcard accepts IPv6 as well as IPv4.
SelectedAddress choose_own_address(const PeerLocationHints& surroundings, bool v6);

/// Classifies the host's current addresses as own or floating, without knowledge of earlier
/// changes.
FloatingAddresses present_floating_addresses();

/// Returns the endpoint to advertise: `advertise` if the user has set it, otherwise `bound`, the
/// numeric endpoint on which the member listens. Replaces a wildcard with an address of this host,
/// and strips the interface from a link-local address, since interface names differ between hosts.
/// Fails with bad_argument if `advertise` is not an endpoint that can be dialled.
Result<std::string> choose_advertised(const std::string& bound, const std::string& advertise,
                                      const PeerLocationHints& surroundings);

}  // namespace quorate::net
