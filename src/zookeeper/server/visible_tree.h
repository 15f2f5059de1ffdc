// The tree as ZooKeeper clients see it: the registry, plus the built-in znodes that every ZooKeeper
// server has (/zookeeper, /zookeeper/config and /zookeeper/quota).
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "registry/stat.h"
#include "registry/tree.h"
#include "zookeeper/server/records.h"

namespace quorate::zookeeper {

class VisibleTree {
public:
    /// The znode that lists the ensemble's servers. Every ZooKeeper client may read it. Clients can
    /// change it only with `reconfig`, and cannot create children under it.
    static constexpr std::string_view config_path = "/zookeeper/config";
    /// `config` is the data of /zookeeper/config for as long as the registry lacks that znode.
    explicit VisibleTree(std::string_view config = {});

    /// Returns the stored or built-in znode at `path`, or null if there is none.
    const registry::Node* find(const registry::Tree& tree, std::string_view path) const;
    /// Calls `of` with the name of each child: first the stored children in order, then the
    /// built-in children that the registry lacks.
    void each_child(const registry::Node& node, std::string_view path,
                    const std::function<void(std::string_view name)>& of) const;
    /// Returns the number of built-in children that must be added to those in `node.children`.
    std::size_t builtin_children(const registry::Node& node, std::string_view path) const;
    /// Returns the number of descendants at any depth, including built-in znodes.
    std::size_t count_below(const registry::Node& node, std::string_view path) const;

    /// Returns true for the root and the built-in znodes, which clients cannot create or delete.
    bool is_builtin(std::string_view path) const;
    /// Returns true for built-in znodes other than the root. Clients cannot modify these directly.
    bool is_fixed(std::string_view path) const { return path != "/" && is_builtin(path); }
    /// Returns true for paths under /zookeeper, whose parent may be visible to clients but missing
    /// from the registry.
    static bool is_below_builtin(std::string_view path) { return path.starts_with("/zookeeper/"); }

private:
    registry::Tree builtin_;
};

/// Writes a Stat record. `more_children` is the number of built-in children that `stat` omits.
void write_stat(const registry::Stat& stat, std::size_t more_children, RecordWriter& writer);

}  // namespace quorate::zookeeper
