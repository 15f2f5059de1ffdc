// The nodes of the registry's tree. A change copies the shared nodes on the path from the root to
// the changed node, and shares all other nodes with the previous version of the tree.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "registry/access.h"
#include "registry/shared.h"

namespace quorate::registry {

struct Node;
struct ChildEntry;

/// The node count and size of a set of nodes, including all their descendants.
struct Totals {
    std::uint64_t nodes = 0;
    std::uint64_t bytes = 0;  ///< The encoded size (see image.h).

    bool operator==(const Totals&) const = default;
};

/// A node and its name within its parent.
struct Child {
    Shared<Text> name;
    Shared<Node> node;
};

/// The children of a node: a copy-on-write map from name to node, sorted bytewise by name.
class Children {
public:
    /// An upper bound on the height of the search tree that stores the children. A balanced tree of
    /// this height would have far more than max_children entries.
    static constexpr std::size_t max_levels = 72;

    Children() = default;
    std::size_t size() const;
    bool empty() const { return !first_; }
    Totals totals() const;
    /// Returns the child called `name`, or null if there is no such child.
    const Node* find(std::string_view name) const;
    const ChildEntry* entry(std::string_view name) const;
    /// Returns the number of children whose names sort before `name`.
    std::size_t count_before(std::string_view name) const;
    /// Returns the child at position `index` in name order. `index` must be less than size().
    const ChildEntry& at(std::size_t index) const;

    /// Returns a copy with `node` added as `name`, replacing any child of that name.
    Children with(const Shared<Text>& name, const Shared<Node>& node) const;
    /// Returns a copy with the children in `last` appended, which is cheaper than adding each in
    /// turn. Their names must be sorted and greater than all existing names.
    Children with_last(std::span<const Child> last) const;
    /// Returns a copy without the child called `name`, which must exist.
    Children without(std::string_view name) const;
    /// Returns the child called `name`, which must exist, for modification (see Shared::unshare()).
    /// Adds `growth`, modulo 2^64, to all totals that include the child.
    Node& unshare(std::string_view name, Totals growth);

    /// An iterator in name order, for `for (const ChildEntry& child : children)`.
    class Walk;
    struct End {};
    Walk begin() const;
    End end() const { return {}; }

    const Shared<ChildEntry>& first() const { return first_; }

private:
    explicit Children(Shared<ChildEntry> first) : first_(std::move(first)) {}

    Shared<ChildEntry> first_;
};

/// Determines when a node is removed automatically.
enum class Lifetime : std::uint8_t {
    persistent,
    ephemeral,  ///< Removed when its session ends.
    /// Removed after its session ends, with a delay that guarantees that the lock's holder knows it
    /// has lost the session.
    lock,
    container,  ///< Removed after its last child has been removed.
    expiring,   ///< Removed when it has no children and has not changed for expires_after_ms.
};

struct Node : RefCounted {
    std::size_t allocated_size() const;

    Shared<Text> data;
    Shared<AccessList> access;  ///< The ACL. Null permits everything.
    Children children;
    /// The number of the change that created the node. Change numbers only increase, like
    /// ZooKeeper's zxid.
    std::uint64_t created_at = 0;
    std::uint64_t changed_at = 0;  ///< The change number of the last write to the data.
    /// The change number of the last creation or removal of a child; initially `created_at`.
    std::uint64_t children_at = 0;
    /// The creation time in milliseconds since 1970, by the leader's clock.
    std::int64_t created_ms = 0;
    std::int64_t changed_ms = 0;
    std::uint64_t session = 0;  ///< The owning session of an ephemeral or lock node, otherwise 0.
    /// The number of children ever created here; SetStat can raise it.
    std::uint64_t children_ever = 0;
    std::uint64_t expires_after_ms = 0;
    /// The data version. Each write increments it, and SetStat overwrites it.
    std::uint32_t version = 0;
    /// The ACL version. Each SetAccess increments it, and SetStat overwrites it.
    std::uint32_t access_version = 0;
    Lifetime lifetime = Lifetime::persistent;
    /// True if the data is null, which ZooKeeper clients distinguish from empty data.
    bool lacks_data = false;
};

/// A vertex of the search tree that stores a node's children. It holds one child, and the subtrees
/// of the siblings with smaller (`before`) and greater (`after`) names.
struct ChildEntry : RefCounted {
    ChildEntry(Shared<ChildEntry> smaller, Shared<Text> named, Shared<Node> child,
               Shared<ChildEntry> greater);
    std::size_t allocated_size() const { return sizeof(ChildEntry); }

    Shared<Text> name;
    Shared<Node> node;
    Shared<ChildEntry> before;
    Shared<ChildEntry> after;
    std::uint32_t siblings;  ///< The number of entries in this subtree, including this entry.
    Totals totals;  ///< The totals of the children in this subtree and of their descendants.
};

inline std::size_t Node::allocated_size() const {
    return sizeof(Node);
}
inline std::size_t Children::size() const {
    return first_ ? first_->siblings : 0;
}
inline Totals Children::totals() const {
    return first_ ? first_->totals : Totals{};
}

class Children::Walk {
public:
    explicit Walk(const ChildEntry* first) { descend(first); }
    const ChildEntry& operator*() const { return *way_[depth_ - 1]; }
    const ChildEntry* operator->() const { return way_[depth_ - 1]; }
    Walk& operator++() {
        const ChildEntry* passed = way_[--depth_];
        descend(passed->after.get());
        return *this;
    }
    bool operator==(End) const { return depth_ == 0; }

private:
    void descend(const ChildEntry* entry) {
        for (; entry != nullptr; entry = entry->before.get()) way_[depth_++] = entry;
    }

    std::array<const ChildEntry*, max_levels> way_;
    std::size_t depth_ = 0;
};

inline Children::Walk Children::begin() const {
    return Walk(first_.get());
}

}  // namespace quorate::registry
