#include "net/diagnostics/beacon_check.h"

#include <unistd.h>

#include <array>
#include <climits>

#include "wire/codec.h"

namespace quorate::net {

namespace {

constexpr base::Nanos announce_interval = std::chrono::milliseconds(100);
constexpr std::size_t heard_at_once = 256;
/// The placeholder that is announced while no endpoint is known. A Beacon frame must contain one.
constexpr const char* no_endpoint = "tcp://127.0.0.1:1";

std::string host_name() {
    std::array<char, HOST_NAME_MAX + 1> host{};
    if (gethostname(host.data(), host.size() - 1) != 0 || host[0] == '\0') return "a host";
    return host.data();
}

}  // namespace

BeaconCheck::BeaconCheck(const BeaconPlace& place, MemberId id)
    : sender_(place), receiver_(place), id_(id) {
    advertise(no_endpoint, {});
}

void BeaconCheck::advertise(const std::string& endpoint, const base::PublicKey& key) {
    wire::Frame frame;
    frame.header.group = doctors_group;
    frame.header.sender = id_;
    frame.body = wire::Beacon{{host_name(), endpoint, Role::observer}, {}, key};
    frame_ = wire::encode(frame).str();
}

std::vector<HeardPeer> BeaconCheck::advance(base::Nanos now) {
    if (now >= announce_at_) {
        sender_.announce(frame_);
        announce_at_ = now + announce_interval;
    }
    std::vector<HeardPeer> heard;
    for (const auto& [datagram, heard_at] : receiver_.receive(heard_at_once)) {
        if (heard_at_.empty()) heard_at_ = heard_at;
        for (const auto& each : wire::announcements_in(datagram.view())) take(each, heard);
    }
    return heard;
}

void BeaconCheck::take(const wire::Announcement& other, std::vector<HeardPeer>& heard) {
    if (other.id == id_) {
        heard_itself_ = true;
        return;
    }
    const wire::Introduction& self = other.said.self;
    const bool doctor = other.group == doctors_group;
    const std::string name =
        doctor ? "quorate doctor on " + self.name : self.name + " of " + other.group;
    others_.insert(other.id);
    names_.insert(name);
    if (self.endpoint != no_endpoint)
        heard.push_back({name, self.endpoint, other.said.key, doctor});
}

}  // namespace quorate::net
