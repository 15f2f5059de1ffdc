#include "net/addresses/advertised.h"

#include <algorithm>

#include "base/endpoint.h"
#include "net/addresses/interfaces.h"
#include "support/safe_text.h"

namespace quorate::net {

namespace {

/// Returns true if other hosts can use the address: it is not a loopback, wildcard or IPv6
/// link-local address.
bool is_of_a_network(const SocketAddress& address) {
    return !is_loopback(address.host()) && !is_wildcard(address.host()) && !is_link_local(address);
}

/// Looks up the route to each seed and then to the beacon, and returns the first source address
/// that other hosts can use. Skips destinations given as host names, and skips IPv6 destinations
/// unless `v6` is true. Returns nullopt if no route qualifies.
std::optional<std::string> find_on_the_way(const PeerLocationHints& surroundings, bool v6) {
    for (const std::string& place : surroundings.places) {
        const auto where = base::parse_host_port(place);
        const auto there = where ? numeric_address(*where) : std::nullopt;
        if (!there || (there->family() == AF_INET6 && !v6)) continue;
        const auto own = own_address_towards(*there);
        if (own && is_of_a_network(*own)) return own->host();
    }
    return std::nullopt;
}

}  // namespace

SelectedAddress choose_own_address(const PeerLocationHints& surroundings, bool v6) {
    const auto all = interfaces();
    const auto find = [&](const std::string& interface, bool six) -> std::optional<std::string> {
        for (const Interface& each : all) {
            const auto address = numeric_address({each.address, 0});
            const bool fits = interface.empty() ? each.up : each.name == interface;
            if (!fits || !address || (address->family() == AF_INET6) != six) continue;
            if (is_of_a_network(*address)) return each.address;
        }
        return std::nullopt;
    };
    const auto find_either = [&](const std::string& interface) {
        auto found = v6 ? find(interface, true) : std::nullopt;
        return found ? found : find(interface, false);
    };
    if (!surroundings.interface.empty()) {
        if (const auto named = find_either(surroundings.interface)) return {*named};
    }
    if (const auto seen = find_on_the_way(surroundings, v6)) return {*seen, SelectedBy::route};
    if (const std::string name = default_interface(); !name.empty()) {
        if (const auto usual = find_either(name)) return {*usual};
    }
    if (const auto any = find_either("")) return {*any};
    return {v6 ? "::1" : "127.0.0.1"};  // a single-host group works without a network
}

FloatingAddresses present_floating_addresses() {
    FloatingAddresses floating;
    if (auto present = assigned_addresses()) floating.update(std::move(*present), base::Nanos{});
    return floating;
}

PeerLocationHints surroundings_of(const MemberOptions& member) {
    PeerLocationHints surroundings{member.beacon_interface, {}};
    for (const std::string& seed : member.seeds) {
        if (const auto where = base::parse_endpoint(seed)) {
            surroundings.places.push_back(where->text());
        }
    }
    surroundings.places.push_back(member.beacon);
    return surroundings;
}

Result<std::string> choose_advertised(const std::string& bound, const std::string& advertise,
                                      const PeerLocationHints& surroundings) {
    if (!advertise.empty() && !base::is_dialable(advertise)) {
        return Error{ErrorCode::bad_argument,
                     "invalid MemberOptions::advertise \"" + support::excerpt(advertise) +
                         "\": expected tcp://HOST:PORT with a port other than 0"};
    }
    const std::string& configured = advertise.empty() ? bound : advertise;
    auto where = base::parse_endpoint(configured);
    if (!where) return configured;
    if (is_wildcard(where->host)) {
        const SelectedAddress selected = choose_own_address(surroundings, where->ipv6());
        where->host = selected.host;
        if (const auto chosen = numeric_address(*where)) {
            const auto own = present_floating_addresses().own_for(*chosen, selected.by);
            where->host = own.value_or(*chosen).host();
        }
        return where->endpoint();
    }
    const auto digits = numeric_address({without_scope(where->host), where->port});
    if (digits && is_link_local(*digits)) where->host = without_scope(where->host);
    return where->endpoint();
}

}  // namespace quorate::net
