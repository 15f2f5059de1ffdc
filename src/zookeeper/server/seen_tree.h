// The tree as ZooKeeper's clients see it: with the nodes that each of its servers has, whether or
// not anybody made them.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "registry/stat.h"
#include "registry/tree.h"
#include "zookeeper/server/records.h"

namespace quorate::zookeeper {

class SeenTree {
public:
    /// Everybody may read it. Only `reconfig` changes it, and nothing can be made below.
    static constexpr std::string_view config_path = "/zookeeper/config";
    /// `config`: what clients read there, until the tree has such a node.
    explicit SeenTree(std::string_view config = {});

    /// Null: there is none.
    const registry::Node* find(const registry::Tree& tree, std::string_view path) const;
    /// In their order, those that the server has at the end.
    void each_child(const registry::Node& node, std::string_view path,
                    const std::function<void(std::string_view name)>& of) const;
    /// How many only the server has.
    std::size_t own_children(const registry::Node& node, std::string_view path) const;
    /// All that are below it, at any depth.
    std::size_t count_below(const registry::Node& node, std::string_view path) const;

    /// Whether the server has it in any case: it can't be made, nor removed.
    bool is_own(std::string_view path) const;
    /// Whether only the server may change it.
    bool is_fixed(std::string_view path) const { return path != "/" && is_own(path); }
    /// What is made there may lack parents that clients see.
    static bool is_below_own(std::string_view path) { return path.starts_with("/zookeeper/"); }

private:
    registry::Tree own_;
};

/// As a record; `more_children`: those that aren't in it.
void write_stat(const registry::Stat& stat, std::size_t more_children, RecordWriter& writer);

}  // namespace quorate::zookeeper
