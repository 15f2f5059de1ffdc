// Adverts provide service discovery: a process publishes a name and an address, and other processes
// look the name up. A group of kind `membership` is sufficient, so no server or quorum is needed.
// An advert disappears when its member leaves the group or is evicted, for example after the
// process exits.
//
//   quorate::Group& room =
//       coordinator.join_group("house", "1", {.kind = quorate::Kind::membership});
//   quorate::advertise(room, "kitchen/light", "10.0.0.7:8080");
//
//   if (auto light = quorate::discover(coordinator, room, "kitchen/light", 10s)) use(*light);
//   for (const quorate::Advert& each : quorate::discover_group(room, "kitchen")) …
//
// An advert is stored as a member property (Group::set_property()). The MemberChanged and
// MemberLeft events therefore signal when adverts appear and disappear. In a coordinated group, all
// members agree on the adverts.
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
    MemberId from;  ///< the advertising member, for use with send_to_member() or ask()
    bool operator==(const Advert&) const = default;
};

struct AdvertOptions {
    /// If true, advertise() fails immediately with node_exists if this member already knows of an
    /// advert with the same name, even one of its own. The check is local: if two members advertise
    /// at the same time, both adverts remain. For a unique name, use Registry::announce() in a
    /// coordinated group.
    bool fail_if_exists = false;
};

/// Advertises `address` under `name`. An empty address withdraws the advert. A member can have at
/// most 16 properties, including its adverts. A name can have at most 57 printable characters. Does
/// not block.
Request advertise(Group& group, const std::string& name, std::string address,
                  const AdvertOptions& options = {});
/// Chooses an address, advertises it under `name`, and returns it. The address consists of the host
/// at which other members reach this member, and a free port. The port is not reserved, so start
/// listening on it immediately. To complete a partial address instead, use address() (address.h).
Result<std::string> advertise(Group& group, const std::string& name);

/// Returns all adverts that this member knows of, sorted by name.
std::vector<Advert> discover_all(const Group& group);
/// Returns the adverts whose names start with `prefix` followed by `separator`, except the names in
/// `exclude`.
std::vector<Advert> discover_group(const Group& group, const std::string& prefix,
                                   const std::string& separator = "/",
                                   const std::vector<std::string>& exclude = {});
/// Returns the advert called `name`, or an empty optional if there is none. If several members
/// advertise the name, returns any one of their adverts. Does not block.
std::optional<Advert> discover(const Group& group, const std::string& name);
/// Dispatches the coordinator's groups until the advert called `name` appears, and returns it.
/// Returns an empty optional if it does not appear within `wait`. Do not call this from a handler,
/// where dispatch() does nothing.
std::optional<Advert> discover(Coordinator& coordinator, const Group& group,
                               const std::string& name, Duration wait);

}  // namespace quorate
