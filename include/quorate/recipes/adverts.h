// Adverts: a process says under which name and address it offers something, and others find it. This takes a group of
// kind `membership`, and neither a server nor a quorum. When the process ends, its adverts are gone.
//
//   quorate::Group& room =
//       coordinator.join_group("house", "1", {.kind = quorate::Kind::membership});
//   quorate::advertise(room, "kitchen/light", "10.0.0.7:8080");
//
//   if (auto light = quorate::discover(coordinator, room, "kitchen/light", 10s)) use(*light);
//   for (const quorate::Advert& each : quorate::discover_group(room, "kitchen")) …
//
// An advert is a property of its member (Group::set_property()). The events MemberChanged and MemberLeft tell when
// adverts come and go. In a coordinated group, the members agree on them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "quorate/address.h"
#include "quorate/coordinator.h"

namespace [[gnu::visibility("default")]] quorate {

struct Advert {
    std::string name;
    std::string address;
    MemberId from;  ///< who advertises it: send_to_member(), ask()
    bool operator==(const Advert&) const = default;
};

struct AdvertOptions {
    /// The request is refused at once, with node_exists, if this member knows an advert of that name, also one of its own.
    /// If two members advertise at the same moment, neither knows of the other, and both adverts stay. For a name that
    /// only one may have, use Registry::announce() in a coordinated group.
    bool fail_if_exists = false;
};

/// An empty address takes the advert back. A member has at most 16 adverts. A name has up to 57 printable characters.
Request advertise(Group& group, const std::string& name, std::string address);
Request advertise(Group& group, const std::string& name, std::string address,
                  const AdvertOptions& options);
/// Makes up an address, and returns it: the host by which the others reach this member, and a free port. Listen there
/// at once. If you have a part of an address, address() (address.h) adds the rest.
Result<std::string> advertise(Group& group, const std::string& name);

/// All adverts that this member knows, sorted by name.
std::vector<Advert> discover_all(const Group& group);
/// The adverts whose names begin with `prefix` and the separator, except those in `exclude`.
std::vector<Advert> discover_group(const Group& group, const std::string& prefix,
                                   const std::string& separator = "/",
                                   const std::vector<std::string>& exclude = {});
std::optional<Advert> discover(const Group& group, const std::string& name);  ///< the advert of that name
/// Dispatches the coordinator's groups until the advert is there. Returns nothing if it doesn't come in time. Don't call
/// it in a handler: dispatch() does nothing there.
std::optional<Advert> discover(Coordinator& coordinator, const Group& group,
                               const std::string& name, Duration wait);

}  // namespace quorate
