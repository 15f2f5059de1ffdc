// A record of one change to a node, for consumers that must report every change and not only the
// resulting state.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "registry/access.h"

namespace quorate::registry {

struct Recorded {
    enum class What : std::uint8_t { created, data_changed, removed } what = What::created;
    std::string path;
    std::uint64_t at = 0;  ///< The number of the change (ZooKeeper's zxid).
    /// The node's ACL at the time of the change. An empty list permits everything.
    std::vector<Access> access = {};
};

inline Recorded record_of(Recorded::What what, std::string_view path, std::uint64_t at,
                          const Shared<AccessList>& access) {
    return {what, std::string(path), at, access ? access->entries : std::vector<Access>()};
}

}  // namespace quorate::registry
