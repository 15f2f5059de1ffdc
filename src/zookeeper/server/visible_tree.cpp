#include "zookeeper/server/visible_tree.h"

namespace quorate::zookeeper {

using registry::Node;
using registry::Shared;

VisibleTree::VisibleTree(std::string_view config) {
    const auto add = [&](std::string_view above, std::string_view name, const Node& node) {
        builtin_.change(above, [&](Node& parent) {
            parent.children =
                parent.children.with(registry::make_text(name), Shared<Node>::make(node));
        });
    };
    add("/", "zookeeper", {});
    add("/zookeeper", "quota", {});
    Node shown;
    shown.data = registry::make_text(config);
    shown.access = Shared<registry::AccessList>::make(
        std::vector<registry::Access>{{"world:anyone", registry::may_read}});
    // ZooKeeper reports an ACL version of -1 for the unmodified config znode.
    shown.access_version = static_cast<std::uint32_t>(-1);
    add("/zookeeper", "config", shown);
}

const Node* VisibleTree::find(const registry::Tree& tree, std::string_view path) const {
    const Node* node = tree.find(path);
    return node == nullptr && path.starts_with("/zookeeper") ? builtin_.find(path) : node;
}

bool VisibleTree::is_builtin(std::string_view path) const {
    return path == "/" || (path.starts_with("/zookeeper") && builtin_.find(path) != nullptr);
}

void VisibleTree::each_child(const Node& node, std::string_view path,
                             const std::function<void(std::string_view name)>& of) const {
    for (const registry::ChildEntry& child : node.children) of(view(child.name));
    const Node* own = is_builtin(path) ? builtin_.find(path) : nullptr;
    if (own == nullptr || own == &node) return;
    for (const registry::ChildEntry& child : own->children) {
        if (node.children.find(view(child.name)) == nullptr) of(view(child.name));
    }
}

std::size_t VisibleTree::builtin_children(const Node& node, std::string_view path) const {
    const Node* own = is_builtin(path) ? builtin_.find(path) : nullptr;
    if (own == nullptr || own == &node) return 0;
    std::size_t count = 0;
    for (const registry::ChildEntry& child : own->children) {
        count += node.children.find(view(child.name)) == nullptr ? 1 : 0;
    }
    return count;
}

std::size_t VisibleTree::count_below(const Node& node, std::string_view path) const {
    std::size_t count = node.children.totals().nodes;
    const Node* own = is_builtin(path) ? builtin_.find(path) : nullptr;
    if (own == nullptr || own == &node) return count;
    for (const registry::ChildEntry& child : own->children) {
        const std::string_view name = view(child.name);
        const std::string below = std::string(path == "/" ? "" : path) + '/' + std::string(name);
        const Node* real = node.children.find(name);
        count += real != nullptr ? count_below(*real, below) - real->children.totals().nodes
                                 : 1 + child.node->children.totals().nodes;
    }
    return count;
}

void write_stat(const registry::Stat& stat, std::size_t more_children, RecordWriter& writer) {
    const auto more = static_cast<std::uint32_t>(more_children);
    writer.unsigned_long(stat.created_at);
    writer.unsigned_long(stat.changed_at);
    writer.long_number(stat.created_ms);
    writer.long_number(stat.changed_ms);
    writer.unsigned_number(stat.version);
    writer.unsigned_number(stat.children_version - more);
    writer.unsigned_number(stat.access_version);
    writer.unsigned_long(stat.session);
    writer.unsigned_number(stat.data_bytes);
    writer.unsigned_number(stat.children + more);
    writer.unsigned_long(stat.children_at);
}

}  // namespace quorate::zookeeper
