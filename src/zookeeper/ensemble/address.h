// Parses an ensemble's address, which lists its servers and an optional chroot path, for example
// "zookeeper:zk1:2181,zk2/plant".
#pragma once

#include <string>
#include <string_view>

#include "quorate/result.h"

namespace quorate::ensemble {

struct Address {
    std::string servers;  ///< A comma-separated HOST:PORT list, as the ZooKeeper C library expects.
    /// The chroot path, which becomes the registry's root. Empty if there is no chroot.
    std::string below;
};

Result<Address> read_address(std::string_view where);

}  // namespace quorate::ensemble
