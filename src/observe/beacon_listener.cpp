#include "observe/beacon_listener.h"

#include <set>

#include "net/interfaces.h"
#include "wire/bundle.h"
#include "wire/codec.h"

namespace quorate::observe {

namespace {

/// `quorate doctor` announces itself so. It is no group.
constexpr std::string_view group_of_examinations = "quorate.doctor";
constexpr std::size_t datagrams_at_once = 256;

/// Members announce themselves on the interface that they listen on, and nobody knows which that
/// is.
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

std::vector<BeaconListener::Heard> BeaconListener::collect() {
    std::vector<io::TransportEvent> datagrams;
    for (net::Beacon& beacon : beacons_) beacon.collect(datagrams_at_once, datagrams);
    std::vector<Heard> heard;
    for (const io::TransportEvent& event : datagrams) {
        const Payload& datagram = std::get<io::BeaconHeard>(event).bytes;
        for (const std::string_view bytes : wire::unbundle(datagram.view())) {
            auto decoded = wire::decode(Payload(std::string(bytes)), {});
            auto* frame = std::get_if<wire::Frame>(&decoded);
            auto* said = frame != nullptr ? std::get_if<wire::Beacon>(&frame->body) : nullptr;
            if (said == nullptr) continue;
            std::string group(frame->header.group);
            if (group == group_of_examinations) continue;
            heard.push_back({std::move(group), frame->header.sender, std::move(*said)});
        }
    }
    return heard;
}

}  // namespace quorate::observe
