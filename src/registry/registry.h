// A group's registry: a tree of named data that changes by ZooKeeper's rules. It is deterministic,
// so the same changes produce the same tree and the same outcomes on every member.
//
//   Registry registry;
//   const Part parts[] = {Check{"/a", 3}, Create{.path = "/b"}, Remove{"/c"}};
//   Outcome outcome = registry.apply({.session = 7, .at = index, .now_ms = now}, parts);
//   const Tree snapshot = registry.tree();       // O(1), and unaffected by later changes
//
// Not thread-safe; never blocks. See shared.h for when other threads may read a tree.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "registry/changes.h"
#include "registry/image.h"
#include "registry/lifetimes.h"
#include "registry/limits.h"
#include "registry/recorded.h"
#include "registry/tree.h"

namespace quorate::registry {

class Registry {
public:
    Registry() = default;
    /// Limits the tree's encoded size (see image.h) to `max_bytes`. All members must use the same
    /// limit.
    explicit Registry(std::uint64_t max_bytes) : max_bytes_(max_bytes) {}
    /// Restores a registry from `image`, which must be complete.
    explicit Registry(ImageReader image);

    /// Applies `parts` in order, atomically: if any operation fails, nothing changes. Each
    /// operation sees the effects of the earlier operations.
    Outcome apply(const RequestContext& request, std::span<const Part> parts);

    /// Removes the ephemeral nodes of a session that has ended. Its lock nodes remain until
    /// end_locks(), because their holder may not know yet that the session has ended.
    void end_session(std::uint64_t session, std::uint64_t at);
    void end_locks(std::uint64_t session, std::uint64_t at);

    const Tree& tree() const { return tree_; }
    /// Returns the change number of the last change.
    std::uint64_t changed_at() const { return changed_at_; }
    /// Raises changed_at() to at least `at`. A registry restored from an image needs this, because
    /// some changes, such as SetAccess, do not store their change number in any node.
    void raise_changed_at(std::uint64_t at) {
        restored_at_ = changed_at_ = std::max(changed_at_, at);
    }
    /// ephemerals() and locks() return the paths of the ephemeral and lock nodes, by owning
    /// session. expirable() returns the paths of the container and time-to-live nodes.
    const Lifetimes::Owned& ephemerals() const { return lifetimes_.ephemerals(); }
    const Lifetimes::Owned& locks() const { return lifetimes_.locks(); }
    const Lifetimes::Paths& expirable() const { return lifetimes_.expirable(); }
    /// Returns a change number after which no request has removed a lock node of `session`, which
    /// must not have ended. A restored registry returns at least its image's last change.
    std::uint64_t lock_removed_at(std::uint64_t session) const;
    /// Removes the expired container or time-to-live node at `path`, with the change number `at`.
    /// `changed_at` and `children_at` are the node's values when it was found to be expired. Does
    /// nothing if either has changed since, if the node has children, or if there is no such node.
    void expire(const std::string& path, std::uint64_t changed_at, std::uint64_t children_at,
                std::uint64_t at);

    /// Appends every later creation, data write and removal of a node to `records`, in order. Null
    /// turns recording off.
    void record_into(std::vector<Recorded>* records) { records_ = records; }

private:
    void remove(std::string_view path, std::uint64_t at);
    void end(std::uint64_t session, Lifetime lifetime, std::uint64_t at);

    std::uint64_t max_bytes_ = max_image_bytes;
    Tree tree_;
    std::uint64_t changed_at_ = 0;
    std::uint64_t restored_at_ = 0;  ///< `lock_removals_` lacks the changes up to this one
    std::map<std::uint64_t, std::uint64_t> lock_removals_;  ///< the last change number, by session
    Lifetimes lifetimes_;
    std::vector<Recorded>* records_ = nullptr;
};

}  // namespace quorate::registry
