#include "observe/beacon_listener.h"

#include <set>

#include "net/addresses/interfaces.h"
#include "net/diagnostics/tcp_checks.h"

namespace quorate::observe {

namespace {

constexpr std::size_t datagrams_at_once = 256;

/// Returns the interfaces to listen on. For a multicast address without a `named` interface,
/// returns all usable ones, because members announce only on their own interface, which is unknown
/// here.
std::set<std::string> interfaces_for(const std::string& address, const std::string& named) {
    const auto digits =
        net::numeric_address(base::parse_host_port(address).value_or(base::HostPort{}));
    if (!named.empty() || !digits || !net::is_multicast(*digits)) return {named};
    std::set<std::string> all;
    for (const net::Interface& each : net::interfaces()) {
        if (each.up && (each.multicast || each.loopback)) all.insert(each.name);
    }
    if (all.empty()) all.insert(named);
    return all;
}

}  // namespace

BeaconListener::BeaconListener(const std::string& address, const std::string& interface) {
    if (address.empty()) return;
    for (const std::string& name : interfaces_for(address, interface)) {
        const net::Beacon& beacon =
            beacons_.emplace_back(net::BeaconPlace{.address = address, .interface = name});
        if (beacon.fd() >= 0) descriptors_.push_back(beacon.fd());
    }
    if (descriptors_.empty()) problem_ = beacons_.front().problem();
}

std::vector<wire::Announcement> BeaconListener::collect() {
    std::vector<wire::Announcement> heard;
    for (net::Beacon& beacon : beacons_) {
        for (const net::Beacon::Datagram& datagram : beacon.receive(datagrams_at_once)) {
            for (wire::Announcement& each : wire::announcements_in(datagram.bytes.view())) {
                if (each.group != net::doctors_group) heard.push_back(std::move(each));
            }
        }
    }
    return heard;
}

}  // namespace quorate::observe
