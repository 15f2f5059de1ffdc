// The operations on a registry and their results, as plain values. A transaction is a list of
// operations ("parts") that is applied atomically.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/recycling.h"
#include "quorate/events.h"
#include "registry/limits.h"
#include "registry/node.h"
#include "registry/stat.h"

namespace quorate::registry {

/// An expected version that matches every version.
inline constexpr std::int64_t any_version = -1;

/// Fails the transaction unless the node exists and has the expected version.
struct Check {
    std::string path;
    std::int64_t version = any_version;
};
struct Create {
    std::string path;
    Payload data = {};
    Lifetime lifetime = Lifetime::persistent;
    /// If true, a sequence number from the parent's child counter is appended to the name, as for a
    /// sequential node in ZooKeeper.
    bool numbered = false;
    bool make_parents = false;  ///< If true, missing ancestors are created too.
    std::uint64_t expires_after_ms = 0;
    std::vector<Access> access = {};  ///< The ACL. An empty list permits everything.
    bool lacks_data = false;          ///< See Node::lacks_data.
};
struct Set {
    std::string path;
    Payload data = {};
    std::int64_t version = any_version;
    bool lacks_data = false;  ///< See Node::lacks_data.
};
struct SetAccess {
    std::string path;
    std::vector<Access> access = {};
    std::int64_t version = any_version;  ///< The expected version of the ACL.
};
struct Remove {
    std::string path;
    std::int64_t version = any_version;
};
/// Overwrites a node's counters and timestamps, so that a copied node matches its original in
/// another tree. The node's change numbers stay the same, so no watch fires.
struct SetStat {
    std::string path;
    /// The new value of Node::children_ever, from which sequential nodes take their numbers. A
    /// lower value than the current one is ignored, so that no number is used twice.
    std::int64_t children_ever = 0;
    std::uint32_t data_version = 0;
    std::uint32_t access_version = 0;
    std::int64_t created_ms = 0;
    std::int64_t changed_ms = 0;
};
using Part = std::variant<Check, Create, Set, SetAccess, Remove, SetStat>;

inline const std::string& path_of(const Part& part) {
    return std::visit([](const auto& one) -> const std::string& { return one.path; }, part);
}

/// Returns an operation that always fails, because no node has a negative version.
inline Part impossible_part() {
    return Check{"/", -2};
}

/// The maximum number of operations in a transaction.
inline constexpr std::size_t max_parts = 1024;
/// Returns the approximate size of the operation in bytes: the sum of its path, data and ACL.
std::size_t bytes_of(const Part& part);
/// Checks the number of operations, the length and depth of each path, the ACLs and the expiry
/// settings, without consulting the tree. Returns the first error, or nullopt if there is none.
std::optional<Error> find_problem_in(std::span<const Part> parts);

/// The inputs to a transaction other than its operations, such as the caller's session and the time
/// of the change.
struct RequestContext {
    /// The caller's session, or 0 if it has none and so cannot create ephemeral or lock nodes.
    std::uint64_t session = 0;
    /// The caller's identities, each in the form SCHEME:ID (see access.h).
    std::span<const std::string_view> identities = {};
    /// The change number (ZooKeeper's zxid), greater than all earlier change numbers.
    std::uint64_t at = 0;
    std::int64_t now_ms = 0;  ///< The time of the change, in milliseconds since 1970.
    std::size_t most_data_bytes = max_data_bytes;  ///< The limit on the size of a node's data.
};

/// The result of one successful operation.
struct PartDone {
    /// For Create, the path of the new node, including any sequence number.
    base::RecyclingString path;
    std::uint32_t version = 0;  ///< The node's data version after the operation; 0 for Remove.
    /// The number of the change that created the node (Node::created_at). For a lock node, this is
    /// the lock's fencing token.
    std::uint64_t created_at = 0;
    /// The node's metadata right after the operation, if the operation created or changed the node.
    Stat stat = {};
};

struct Outcome {
    std::optional<Error> error;  ///< If set, the transaction failed and changed nothing.
    std::size_t failed = 0;      ///< The index of the operation that caused `error`.
    std::size_t count = 0;       ///< The number of operations in the transaction.
    base::RecyclingVector<PartDone> parts;
};

}  // namespace quorate::registry
