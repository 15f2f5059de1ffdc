// Access control for registry nodes. As in ZooKeeper, each node has an access control list (ACL)
// that grants permissions to identities.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "registry/shared.h"

namespace quorate::registry {

/// Permission bits, with the same values as in ZooKeeper.
enum Right : std::uint8_t {
    may_read = 1,
    may_write = 2,
    may_create = 4,  ///< Permission to create children of the node.
    may_remove = 8,  ///< Permission to remove children of the node.
    may_administer = 16,
    may_do_all = 31,
};

inline constexpr std::string_view anyone = "world:anyone";
/// In an ACL entry, matches any request from the session that owns the node.
inline constexpr std::string_view own_session = "session:own";

/// The identity that has every permission, regardless of the ACL.
inline constexpr std::string_view super_user = "super:";

/// An ACL entry, which grants `rights` to `identity`. The identity is `anyone`,
/// `own_session`, or SCHEME:ID, such as "digest:ann:kd8…".
struct Access {
    std::string identity;
    std::uint8_t rights = may_do_all;
    bool operator==(const Access&) const = default;
};

struct AccessList : RefCounted {
    explicit AccessList(std::vector<Access> listed) : entries(std::move(listed)) {}
    std::size_t allocated_size() const { return sizeof(AccessList); }
    std::vector<Access> entries;
};

/// Returns true if a single entry of `list` grants all of `rights` to a caller with these
/// `identities`. Always returns true if `list` is null or the caller is the super user. `owns` is
/// true if the caller's session owns the node.
inline bool permits(const Shared<AccessList>& list, std::uint8_t rights,
                    std::span<const std::string_view> identities, bool owns = false) {
    if (!list) return true;
    for (const std::string_view identity : identities) {
        if (identity == super_user) return true;
    }
    for (const Access& access : list->entries) {
        if ((access.rights & rights) != rights) continue;
        if (access.identity == anyone || (owns && access.identity == own_session)) return true;
        for (const std::string_view identity : identities) {
            if (access.identity == identity) return true;
        }
    }
    return false;
}

}  // namespace quorate::registry
