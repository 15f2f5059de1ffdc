#include "net/hearing.h"

#include <unistd.h>

#include <array>
#include <climits>

#include "wire/bundle.h"
#include "wire/codec.h"

namespace quorate::net {

namespace {

constexpr base::Nanos say_every = std::chrono::milliseconds(100);
constexpr std::size_t heard_at_once = 256;
/// What an examination tells that doesn't listen: a frame needs an endpoint.
constexpr const char* no_endpoint = "tcp://127.0.0.1:1";

std::string host_name() {
    std::array<char, HOST_NAME_MAX + 1> host{};
    if (gethostname(host.data(), host.size() - 1) != 0 || host[0] == '\0') return "a host";
    return host.data();
}

}  // namespace

Hearing::Hearing(const BeaconPlace& place, MemberId id) : mouth_(place), ear_(place), id_(id) {
    tell(no_endpoint, {});
}

void Hearing::tell(const std::string& endpoint, const base::PublicKey& key) {
    wire::Frame frame;
    frame.header.group = doctors_group;
    frame.header.sender = id_;
    frame.body = wire::Beacon{{host_name(), endpoint, Role::observer}, {}, key};
    frame_ = wire::encode(frame).str();
}

std::vector<Heard> Hearing::go_on(base::Nanos now) {
    if (now >= say_at_) {
        mouth_.announce(frame_);
        say_at_ = now + say_every;
    }
    std::vector<Heard> heard;
    for (const auto& [datagram, heard_at] : ear_.receive(heard_at_once)) {
        if (heard_at_.empty()) heard_at_ = heard_at;
        for (const std::string_view frame : wire::unbundle(datagram.view())) take(frame, heard);
    }
    return heard;
}

void Hearing::take(std::string_view bytes, std::vector<Heard>& heard) {
    const auto group = wire::group_of(bytes);
    if (!group) return;
    const Payload payload{std::string(bytes)};
    const auto decoded = wire::decode(payload, *group);
    const auto* frame = std::get_if<wire::Frame>(&decoded);
    if (frame == nullptr) return;
    const auto* beacon = std::get_if<wire::Beacon>(&frame->body);
    if (beacon == nullptr) return;
    if (frame->header.sender == id_) {
        heard_itself_ = true;
        return;
    }
    const bool doctor = *group == doctors_group;
    const std::string name = doctor ? "another examination on " + beacon->self.name
                                    : beacon->self.name + " of " + *group;
    others_.insert(frame->header.sender);
    names_.insert(name);
    if (beacon->self.endpoint == no_endpoint) return;
    heard.push_back({name, beacon->self.endpoint, beacon->key, doctor});
}

}  // namespace quorate::net
