// What can be asked of a registry, as plain values: a transaction is some of them, of which all are
// done or none.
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

/// As a condition: whatever the version.
inline constexpr std::int64_t any_version = -1;

/// Only if the node is there, with that version.
struct Check {
    std::string path;
    std::int64_t version = any_version;
};
struct Create {
    std::string path;
    Payload data = {};
    Lifetime lifetime = Lifetime::persistent;
    bool numbered = false;      ///< its name ends with how many were made below its parent before
    bool make_parents = false;  ///< those that are missing
    std::uint64_t expires_after_ms = 0;
    std::vector<Access> access = {};  ///< none: anyone may do anything
    bool lacks_data = false;          ///< node.h
};
struct Set {
    std::string path;
    Payload data = {};
    std::int64_t version = any_version;
    bool lacks_data = false;  ///< node.h
};
struct SetAccess {
    std::string path;
    std::vector<Access> access = {};
    std::int64_t version = any_version;  ///< of the access list
};
struct Remove {
    std::string path;
    std::int64_t version = any_version;
};
/// Gives a node the counters and times that it has in another tree, of which this one is a copy.
/// The numbers of its changes stay, so nobody who watches it is told.
struct SetStat {
    std::string path;
    std::int64_t children_ever = 0;  ///< never lowered: no number is given to two children
    std::uint32_t data_version = 0;
    std::uint32_t access_version = 0;
    std::int64_t created_ms = 0;
    std::int64_t changed_ms = 0;
};
using Part = std::variant<Check, Create, Set, SetAccess, Remove, SetStat>;

/// Never done, whatever the tree holds: no version is below 0.
inline Part impossible_part() {
    return Check{"/", -2};
}

/// More than that no transaction has.
inline constexpr std::size_t max_parts = 1024;
/// Of its path, its data and its access list.
std::size_t bytes_of(const Part& part);
/// Why nobody may hand in such a transaction, whatever the tree holds.
std::optional<Error> find_problem_in(std::span<const Part> parts);

/// Who asks, and when.
struct Asker {
    std::uint64_t session = 0;  ///< 0: none, which can't make what goes with it
    std::span<const std::string_view> identities = {};  ///< SCHEME:ID each (access.h)
    std::uint64_t at = 0;     ///< the number of this change: greater than any before
    std::int64_t now_ms = 0;  ///< since 1970
    std::size_t most_data_bytes = max_data_bytes;  ///< that it may give a node
};

/// What became of one part.
struct PartDone {
    base::RecyclingString path;    ///< as it was made
    std::uint32_t version = 0;     ///< that it has now
    std::uint64_t created_at = 0;  ///< of the node: a token for whoever waits in a queue
    Stat stat = {};  ///< the node right behind that part, where it was made or changed
};

struct Outcome {
    std::optional<Error> error;  ///< then nothing was done
    std::size_t failed = 0;      ///< the part whose error it is
    std::size_t count = 0;       ///< of all parts
    base::RecyclingVector<PartDone> parts;
};

}  // namespace quorate::registry
