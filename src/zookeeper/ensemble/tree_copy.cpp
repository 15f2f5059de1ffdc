#include "zookeeper/ensemble/tree_copy.h"

#include <algorithm>
#include <utility>

#include "registry/path.h"

namespace quorate::ensemble {

namespace {

using What = Read::What;

std::string below(const std::string& path, const std::string& name) {
    return (path == "/" ? path : path + "/") + name;
}

/// Sets the node's lifetime, session and TTL from ZooKeeper's ephemeralOwner field.
void set_owner(registry::Node& node, std::uint64_t owner) {
    constexpr std::uint64_t container = std::uint64_t{1} << 63;
    // The marker of a TTL znode. The low 40 bits of its `owner` hold the TTL in ms.
    constexpr std::uint64_t expiring = std::uint64_t{0xff} << 56;
    node.session = 0;
    node.expires_after_ms = 0;
    if (owner == 0) {
        node.lifetime = registry::Lifetime::persistent;
    } else if (owner == container) {
        node.lifetime = registry::Lifetime::container;
    } else if ((owner >> 40) == (expiring >> 40)) {
        node.lifetime = registry::Lifetime::expiring;
        node.expires_after_ms = owner & ~expiring;
    } else {
        node.lifetime = registry::Lifetime::ephemeral;
        node.session = owner;
    }
}

void set_stat(registry::Node& node, const registry::Stat& stat) {
    node.created_at = stat.created_at;
    node.changed_at = stat.changed_at;
    node.created_ms = stat.created_ms;
    node.changed_ms = stat.changed_ms;
    node.version = stat.version;
    set_owner(node, stat.session);
}

}  // namespace

void TreeCopy::begin() {
    tree_ = registry::Tree();
    reads_.clear();
    next_round_.clear();
    refused_.clear();
    removed_.clear();
    lacks_root_ = false;
    read_all_of("/");
}

std::vector<Read> TreeCopy::take_reads() {
    return std::exchange(reads_, {});
}

void TreeCopy::begin_round() {
    reads_.insert(reads_.end(), next_round_.begin(), next_round_.end());
    next_round_.clear();
}

void TreeCopy::read_all_of(const std::string& path) {
    for (const What what : {What::data, What::children, What::access}) {
        reads_.push_back({what, path});
    }
}

/// Handles a watch event by scheduling a read. A deleted znode other than the root is only added to
/// `removed_`, since it may have been recreated. The deletion also fires the parent's child watch.
/// The parent's new child list then removes the znode from the copy, together with any siblings
/// that were deleted at the same time.
void TreeCopy::hear(Event event, const std::string& path) {
    if (event == Event::removed && path != "/") {
        removed_.insert(path);
        return;
    }
    const bool of_children = event == Event::children_changed;
    schedule_read(of_children ? What::children : What::data, path);
}

void TreeCopy::retry_denied_reads() {
    next_round_.merge(refused_);
    refused_.clear();
}

void TreeCopy::take(const Read& read, const Answer& answer) {
    if (answer.error == ErrorCode::unknown_outcome) {
        next_round_.insert(read);  // the connection broke, so repeat the read
        return;
    }
    if (answer.error == ErrorCode::no_node) return forget(read.path);
    if (tree_.find(read.path) == nullptr) return;  // the znode has since been deleted
    if (answer.error) {
        refused_.insert(read);
        if (read.what == What::data) reads_.push_back({What::stat, read.path});
        return;
    }
    switch (read.what) {
        case What::data:
            return take_data(read.path, answer);
        case What::children:
            return take_children(read.path, answer);
        case What::access:
            return take_access(read.path, answer);
        case What::stat:
            return take_stat(read.path, answer);
    }
}

void TreeCopy::take_data(const std::string& path, const Answer& answer) {
    const registry::Node& former = *tree_.find(path);
    const bool is_another = former.created_at != 0 && former.created_at != answer.stat.created_at;
    if (is_another) {
        reads_.push_back({What::children, path});
        reads_.push_back({What::access, path});
    } else if (former.created_at != 0 && former.access_version != answer.stat.access_version) {
        reads_.push_back({What::access, path});
    }
    tree_.change(path, [&](registry::Node& node) {
        if (is_another) node.children = {};
        set_stat(node, answer.stat);
        node.data = registry::make_text(answer.data);
        node.lacks_data = answer.lacks_data;
    });
}

/// Stores the Stat of a znode whose data the client is not permitted to read. The znode's data is
/// empty in the copy.
void TreeCopy::take_stat(const std::string& path, const Answer& answer) {
    tree_.change(path, [&](registry::Node& node) {
        set_stat(node, answer.stat);
        node.data = {};
    });
}

void TreeCopy::take_children(const std::string& path, const Answer& answer) {
    // ZooKeeper allows deeper znodes than a Tree can hold.
    const bool is_deepest =
        std::cmp_greater_equal(std::ranges::count(path, '/'), registry::max_depth);
    std::vector<std::string> names;
    if (!is_deepest) names = answer.names;
    std::sort(names.begin(), names.end());
    const registry::Children& former = tree_.find(path)->children;
    std::vector<registry::Child> all;
    all.reserve(names.size());
    for (const std::string& name : names) {
        if (path == "/" && name == hides_) continue;
        const registry::ChildEntry* known = former.entry(name);
        const bool was_removed = removed_.erase(below(path, name)) > 0;
        if (known != nullptr && !was_removed) {
            all.push_back({known->name, known->node});
            continue;
        }
        all.push_back({registry::make_text(name), registry::Shared<registry::Node>::make()});
        read_all_of(below(path, name));
    }
    forget_marks_below(path, names);
    tree_.change(path, [&](registry::Node& node) {
        node.children = registry::Children().with_last(all);
        node.children_at = answer.stat.children_at;
        // cversion counts child creations plus deletions, and the child count is creations minus
        // deletions. Half their sum is therefore the number of creations.
        node.children_ever =
            (std::uint64_t{answer.stat.children_version} + answer.stat.children) / 2;
    });
}

/// Erases the `removed_` entries in the subtrees of deleted children of `path`, because those
/// subtrees will not be read again. `names` is the sorted list of the children that still exist.
void TreeCopy::forget_marks_below(const std::string& path, const std::vector<std::string>& names) {
    const std::string first = below(path, "");
    for (auto mark = removed_.lower_bound(first);
         mark != removed_.end() && mark->starts_with(first);) {
        const std::size_t end = mark->find('/', first.size());
        const std::string child = mark->substr(first.size(), end - first.size());
        const bool is_listed = std::binary_search(names.begin(), names.end(), child);
        mark = is_listed ? std::next(mark) : removed_.erase(mark);
    }
}

void TreeCopy::take_access(const std::string& path, const Answer& answer) {
    tree_.change(path, [&](registry::Node& node) {
        node.access_version = answer.stat.access_version;
        node.access = answer.access.empty()
                          ? registry::Shared<registry::AccessList>()
                          : registry::Shared<registry::AccessList>::make(answer.access);
    });
}

void TreeCopy::forget(const std::string& path) {
    if (path == "/") {
        lacks_root_ = true;
        return;
    }
    if (tree_.find(path) == nullptr) return;
    tree_.change(registry::parent_of(path), [&](registry::Node& parent) {
        parent.children = parent.children.without(registry::name_in(path));
    });
}

}  // namespace quorate::ensemble
