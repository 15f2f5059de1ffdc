// The endpoint that a member tells the others to connect to.
#pragma once

#include <string>
#include <vector>

#include "net/addresses/floating_addresses.h"
#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::net {

/// Where a member is to meet the others: of a host's several addresses, they see the one on the way
/// there.
struct Surroundings {
    std::string interface = {};            ///< of the beacon, if it was named
    std::vector<std::string> places = {};  ///< HOST:PORT; names are not looked up
};
Surroundings surroundings_of(const MemberOptions& member);

struct SelectedAddress {
    std::string host;  ///< in digits
    SelectedBy by = SelectedBy::interface;
};
/// Returns the address that interfaces and routes select for a wildcard. It may be a floating
/// address. `v6`: the wildcard accepts IPv6 as well as IPv4.
SelectedAddress choose_own_address(const Surroundings& surroundings, bool v6);

/// Classifies the addresses that the host has now, without a history.
FloatingAddresses present_floating_addresses();

/// `bound`: what the member listens on, with digits and a port; `advertise`: what the user wants
/// the others to be told instead, or empty. A wildcard becomes an address of this host, and a
/// link-local address loses its interface, whose name is this host's alone. Errors: bad_argument.
Result<std::string> choose_advertised(const std::string& bound, const std::string& advertise,
                                      const Surroundings& surroundings);

}  // namespace quorate::net
