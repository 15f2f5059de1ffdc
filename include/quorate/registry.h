// Registry: named data that a group agrees on, for example configuration, or which service runs where. It is
// a tree of small nodes like ZooKeeper's, without a server beside the group.
//
//   quorate::Registry& registry = plant.registry();
//   registry.create("/web/10.0.0.7:8080", R"({"pid":7})", {.ephemeral = true, .make_parents = true});
//
//   quorate::View web = registry.watch("/web", [](const quorate::Change& now) {
//       for (const quorate::Node& server : now.node.children()) use(server.name(), server.data());
//   });
//
//   if (quorate::Node config = registry.find("/config")) apply(config.data());
//
// Every member except a witness holds the whole registry, and reads it in-process. Changes go through the log: all
// members see them in one order, and each is done or refused as a whole. The data lasts as long as the group's
// incarnation. When that is given up, the registry is empty again.
//
// Paths begin with "/" and don't end with it. Exception: a sequential node may be made at "/queue/"; its name is
// then the number alone.
//
// Requests may be called from any thread, and end as those of group.h do: with an error at once, or by a RequestDone that
// has a PartDone for each part. A change requested before this member is in the group, or during an election, waits for
// the leader. Reading, views and their handlers belong to the component's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "quorate/events.h"
#include "quorate/group.h"

namespace [[gnu::visibility("default")]] quorate {

namespace registry {
struct Node;
}

/// Matches any version.
inline constexpr std::int64_t any_version = -1;

/// What somebody may do with a node. Access lists guard changes only: every member that holds the registry
/// can read all of it.
struct Access {
    /// SCHEME:ID, as given to Registry::identify(); or world:anyone; or session:own, the component that made this ephemeral
    /// node.
    std::string who;
    bool read = false;        ///< check its version
    bool write = false;       ///< change its data
    bool create = false;      ///< children
    bool remove = false;      ///< children
    bool administer = false;  ///< change this list

    static Access all(std::string who) { return {std::move(who), true, true, true, true, true}; }  ///< every right
};

/// How a node is made.
struct NodeOptions {
    bool ephemeral = false;     ///< removed as soon as this member is out of the group; it can't have children
    /// The name ends with a number: how many nodes were made below the parent before. If that name is taken, the next
    /// free number.
    bool sequential = false;
    bool make_parents = false;  ///< makes the parents that are missing; these stay
    bool container = false;     ///< removed when the last of its children has gone
    /// Above 0: removed when it has no children, and nobody has changed it for this long. The leader counts the time,
    /// and a new leader begins anew: a node may stay longer, but never goes early. As with ZooKeeper, only a persistent
    /// node can have it: together with `ephemeral` or `container` it is refused at once, with bad_argument.
    Duration expires_after{};
    std::vector<Access> access = {};  ///< none: anyone may do anything
};

/// A node as it was when the component's thread last dispatched; absent, if there was none. The Node and all that it
/// returns are valid until the next dispatch(), next_event() or await(). In a handler they are valid until it returns.
class Node {
public:
    Node() = default;

    bool exists() const { return node_ != nullptr; }  ///< false: it is absent
    explicit operator bool() const { return exists(); }

    // An absent node returns empty values, 0 or false.
    std::string_view name() const { return name_; }  ///< the last part of its path; empty: the root
    std::string_view data() const;  ///< any bytes
    std::uint32_t version() const;     ///< how often its data was changed
    std::uint64_t created_at() const;  ///< the number of the change that made it: they only grow
    std::uint64_t changed_at() const;  ///< the number of the last change of its data
    std::int64_t created_ms() const;   ///< since 1970, by the clock of the leader at that time
    std::int64_t changed_ms() const;  ///< when its data was changed, by the same clock
    bool ephemeral() const;  ///< it goes with its maker's session
    std::uint64_t children_version() const;     ///< how often a child came or went
    std::uint64_t children_changed_at() const;  ///< the number of the last change by which one did
    std::uint32_t access_version() const;       ///< how often its access list was changed
    std::vector<Access> access() const;         ///< a copy; none: anyone may do anything

    /// Sorted by name, and not copied.
    class Children;
    Children children() const;
    Node child(std::string_view name) const;
    /// A node further down: node.below("db/host").
    Node below(std::string_view path) const;

private:
    friend class Registry;
    Node(const registry::Node* node, std::string_view name) : node_(node), name_(name) {}

    const registry::Node* node_ = nullptr;
    std::string_view name_;
};

class Node::Children {
public:
    std::size_t size() const;
    bool empty() const { return size() == 0; }
    /// The child at this position, from 0.
    Node operator[](std::size_t index) const;

    class Iterator {
    public:
        Node operator*() const { return (*children_)[index_]; }
        Iterator& operator++() {
            ++index_;
            return *this;
        }
        bool operator==(const Iterator& other) const { return index_ == other.index_; }

    private:
        friend class Children;
        Iterator(const Children* children, std::size_t index) : children_(children), index_(index) {}
        const Children* children_;
        std::size_t index_;
    };
    Iterator begin() const { return {this, 0}; }
    Iterator end() const { return {this, size()}; }

private:
    friend class Node;
    explicit Children(const registry::Node* parent) : parent_(parent) {}
    const registry::Node* parent_;
};

/// What a view tells: how the node is now, and which of its children have changed since the last time. The lists hold
/// names. For the view of a whole tree they hold paths below the node, such as "db/host", each after its parent. A node
/// that was removed and made again is in both `joined` and `left`.
struct Change {
    std::string_view path;
    Node node;
    std::vector<std::string_view> joined = {};
    std::vector<std::string_view> left = {};
    std::vector<std::string_view> changed = {};  ///< nodes whose data has changed
    /// Why this component sees no node, whatever the others have: Registry::problem().
    std::optional<Error> error = {};
};

/// Keeps a Registry::watch() going. Destroy it to end the watch.
class View {
public:
    View() = default;
    View(View&&) noexcept;
    View& operator=(View&&) noexcept;
    ~View();

private:
    friend class Registry;
    struct Watching;
    explicit View(std::shared_ptr<Watching> watching);
    std::shared_ptr<Watching> watching_;
};

/// A node that shows that this component is there (Registry::announce()). The node is removed when the
/// Presence is destroyed.
class Presence {
public:
    Presence() = default;
    Presence(Presence&&) noexcept;
    Presence& operator=(Presence&&) noexcept;
    ~Presence();

    /// Whether the node is there now, as find() sees it.
    bool exists() const;
    /// The node's path, with its number if it is sequential. Empty: it has not been made yet.
    const std::string& path() const;
    /// Replaces the node's data. If that is refused, by an access list or because the data is too long, the old data stays,
    /// and the handler given to announce() is told why.
    void set(std::string data);

private:
    friend class Registry;
    struct Impl;
    explicit Presence(std::shared_ptr<Impl> impl);
    std::shared_ptr<Impl> impl_;
};

/// How far a component can rely on what it reads, and on what the group holds for it.
enum class Session {
    lost,       ///< out of the group, which holds nothing of this component any more; what it reads may be old, or gone
    connected,
    suspended,  ///< too few members are heard: reads may be old, and nothing can be changed
};
std::string_view to_string(Session session);

class Lock;

/// Either all parts are done, in their order, or none. Each part sees what the earlier ones did.
///
///   registry.commit(quorate::Transaction{}.check("/a", 3).create("/b").remove("/c"));
class Transaction {
public:
    Transaction();
    Transaction(const Transaction&);
    Transaction(Transaction&&) noexcept;
    Transaction& operator=(Transaction) noexcept;
    ~Transaction();

    /// The transaction fails unless the node is there and has that version.
    Transaction& check(std::string path, std::int64_t version = any_version);
    Transaction& create(std::string path, std::string data = {}, NodeOptions options = {});  ///< as in Registry
    Transaction& set(std::string path, std::string data, std::int64_t version = any_version);  ///< as in Registry
    Transaction& remove(std::string path, std::int64_t version = any_version);  ///< as in Registry
    /// The transaction fails with no_node unless this component holds the lock (lock.h).
    Transaction& held(const Lock& lock);

    /// Why the group would refuse it whatever the registry holds: paths that are none, or something over its
    /// bounds (docs/reference/limits.md).
    std::optional<Error> problem() const;

private:
    friend class Registry;
    friend class Inspector;
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

class Registry {
public:
    Registry(const Registry&) = delete;
    Registry& operator=(const Registry&) = delete;

    // ---- requests: as in group.h ----
    // Requests over the bounds (of a path, an access list, the identities: docs/reference/limits.md) are refused at once, with
    // bad_argument or too_large. So are options that exclude each other. Further errors by RequestDone, both in its `error`
    // and in that of the part that failed: no_node, node_exists, not_empty, bad_version, ephemeral_parent, bad_argument (a
    // path), too_large.

    /// Done: the node is there, at PartDone::path.
    Request create(std::string path, std::string data = {}, NodeOptions options = {},
                   Completion done = {});
    /// Done: the node has the new data, and the version in PartDone::version.
    Request set(std::string path, std::string data, std::int64_t version = any_version,
                Completion done = {});
    Request remove(std::string path, std::int64_t version = any_version, Completion done = {});  ///< done: it is gone
    Request commit(Transaction parts, Completion done = {});  ///< done: all parts are
    /// Repeats a change that ended as unknown_outcome or no_leader, as Group::retry() does: it is done once. If the first
    /// attempt was refused: rolled_back.
    Request retry(RequestId request, Completion done = {});
    /// Replaces the node's access list; none: anyone may do anything. Further error of all of these: no_access.
    Request set_access(std::string path, const std::vector<Access>& access, Completion done = {});
    /// Says who this component is. Access lists judge its later requests by these identities, SCHEME:ID each.
    /// The group believes its members.
    void identify(std::vector<std::string> identities);

    // ---- reading ----

    /// Takes no lock, makes no copy and never waits. It shows this member's own changes once their outcome was told, and
    /// those of others a moment after these were told, or after Group::sync(). Within a view's handler it shows the
    /// state that the view tells of, also after Group::await().
    Node find(std::string_view path) const;
    /// Why this component holds no registry: then find() finds nothing, views tell of no node, and every change is refused.
    /// bad_argument: it is a witness. not_coordinated: the group's kind is `membership`.
    std::optional<Error> problem() const;

    /// Tells `changed` how the node at `path` is, as long as the view lives: first in the next dispatch(), then after each
    /// lasting change of its data, of its children's data, or of which children there are. Quick changes may be told as
    /// one. Changes made while this member was cut off are told later, and never missed.
    [[nodiscard]] View watch(std::string path, std::function<void(const Change&)> changed);
    /// The same for everything below that node, at any depth: a configuration with its sections.
    [[nodiscard]] View watch_tree(std::string path, std::function<void(const Change&)> changed);

    /// Keeps an ephemeral node at `path` as long as the presence lives. It is made again when this member is back in the
    /// group, and when another component's node at that path is gone. Missing parents are made too; the access list is for
    /// this node alone, and anyone may change the parents. `told` is called with the path when the node is there, or with
    /// an error that says why it isn't: node_exists while another component has the path. After an error that waiting can't
    /// mend, nothing is tried before Presence::set().
    [[nodiscard]] Presence announce(std::string path, std::string data = {}, NodeOptions options = {},
                                    std::function<void(const PartDone&)> told = {});

    Session session() const;  ///< how it is now
    /// Tells the present session, unless it is `lost`, and each change. There is one handler, and
    /// any number of views.
    void on_session(std::function<void(Session)> handler);
    [[nodiscard]] View watch_session(std::function<void(Session)> handler);  ///< as on_session(), while the view lives

private:
    friend class Group;
    friend class Lock;
    friend struct RegistryAlone;
    class Impl;
    explicit Registry(Impl& impl) : impl_(impl) {}
    Impl& impl_;
};

}  // namespace quorate
