#include "registry/pages.h"

#include "registry/access.h"
#include "registry/path.h"

namespace quorate::registry {

namespace {

class Page {
public:
    Page(const SubtreesRequest& wanted, const FoundNode& found) : wanted_(wanted), found_(found) {}

    std::size_t nodes() const { return nodes_; }

    /// Adds the nodes of `subtree` that follow the path `after`. Returns false if the page filled
    /// up first.
    bool add_subtree(const Tree& tree, const Subtree& subtree, std::string_view after) {
        const Node* first = tree.find(subtree.path);
        // Add nothing if the resume position does not start with the requested path.
        if (first == nullptr || (!after.empty() && !after.starts_with(subtree.path))) return true;
        path_ = subtree.path == "/" ? "" : subtree.path;
        max_data_bytes_ = subtree.max_data_bytes;
        if (after.empty() && !add(*first)) return false;
        after.remove_prefix(after.empty() ? 0 : path_.size());
        if (after == "/") after = {};
        return add_below(*first, subtree.levels, after);
    }

private:
    /// Adds `node` to the page. Returns false, without adding it, if the page is full.
    bool add(const Node& node) {
        // A reader has no identity, so it gets only data that anyone may read. Other data must not
        // count either: by varying its limits, the reader could find the size from the page's end.
        const bool is_readable = permits(node.access, may_read, {});
        const std::string_view data = view(node.data).substr(0, is_readable ? max_data_bytes_ : 0);
        const bool full = nodes_ == wanted_.max_nodes || bytes_ + data.size() > wanted_.max_bytes;
        if (nodes_ > 0 && full) return false;
        ++nodes_;
        bytes_ += data.size();
        found_(path_.empty() ? "/" : path_, node, data);
        return true;
    }
    /// Adds up to `levels` levels of the descendants of `node`, resuming after the path `after`,
    /// which is relative to `node`. Returns false if the page filled up first.
    bool add_below(const Node& node, std::uint32_t levels, std::string_view after) {
        if (levels == 0) return true;
        std::size_t i = 0;
        if (!after.empty()) {
            const std::string_view part = take_part(after);
            i = node.children.count_before(part);
            const bool there = i < node.children.size() && view(node.children.at(i).name) == part;
            if (there && !add_below_child(node.children.at(i++), levels, after)) return false;
        }
        for (; i < node.children.size(); ++i) {
            const ChildEntry& child = node.children.at(i);
            const std::size_t length = path_.size();
            path_ += '/';
            path_ += view(child.name);
            const bool added = add(*child.node);
            path_.resize(length);
            if (!added || !add_below_child(child, levels, {})) return false;
        }
        return true;
    }
    bool add_below_child(const ChildEntry& child, std::uint32_t levels, std::string_view after) {
        const std::size_t length = path_.size();
        path_ += '/';
        path_ += view(child.name);
        const bool all = add_below(*child.node, levels - 1, after);
        path_.resize(length);
        return all;
    }

    const SubtreesRequest& wanted_;
    const FoundNode& found_;
    std::string path_;
    std::uint32_t max_data_bytes_ = all_data;  ///< Of the current subtree.
    std::size_t nodes_ = 0;
    std::size_t bytes_ = 0;
};

}  // namespace

PageEnd read_subtrees(const Tree& tree, const SubtreesRequest& wanted, const FoundNode& found) {
    Page page(wanted, found);
    std::uint32_t finished = 0;
    for (const Subtree& subtree : wanted.subtrees) {
        const std::size_t before = page.nodes();
        if (!page.add_subtree(tree, subtree, finished == 0 ? wanted.after : std::string_view())) {
            return {finished, page.nodes() > before};
        }
        ++finished;
    }
    return {finished, false};
}

}  // namespace quorate::registry
