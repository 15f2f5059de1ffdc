// Which ensemble, and what of it: "zookeeper:zk1:2181,zk2/plant".
#pragma once

#include <string>
#include <string_view>

#include "quorate/result.h"

namespace quorate::ensemble {

struct Address {
    std::string servers;  ///< as Apache's library takes them, each with its port
    std::string below;    ///< the path that is the registry's root; empty: the ensemble's own
};

Result<Address> read_address(std::string_view where);

}  // namespace quorate::ensemble
