#include "registry/pages.h"

#include "registry/path.h"

namespace quorate::registry {

namespace {

class Page {
public:
    Page(const PageRequest& wanted,
         const std::function<void(const std::string& path, const Node& node)>& found)
        : wanted_(wanted), found_(found), path_(wanted.path == "/" ? "" : wanted.path) {}

    /// Adds `node` to the page. Returns false, without adding it, if the page is full.
    bool add(const Node& node) {
        const std::size_t size = view(node.data).size();
        const bool full = nodes_ == wanted_.most_nodes || bytes_ + size > wanted_.most_bytes;
        if (nodes_ > 0 && full) return false;
        ++nodes_;
        bytes_ += size;
        found_(path_.empty() ? "/" : path_, node);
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

private:
    bool add_below_child(const ChildEntry& child, std::uint32_t levels, std::string_view after) {
        const std::size_t length = path_.size();
        path_ += '/';
        path_ += view(child.name);
        const bool all = add_below(*child.node, levels - 1, after);
        path_.resize(length);
        return all;
    }

    const PageRequest& wanted_;
    const std::function<void(const std::string& path, const Node& node)>& found_;
    std::string path_;
    std::size_t nodes_ = 0;
    std::size_t bytes_ = 0;
};

}  // namespace

bool read_page(const Tree& tree, const PageRequest& wanted,
               const std::function<void(const std::string& path, const Node& node)>& found) {
    const Node* first = tree.find(wanted.path);
    if (first == nullptr) return false;
    Page page(wanted, found);
    std::string_view after = wanted.after;
    // Return an empty page if the resume position does not start with the requested path.
    if (!after.empty() && !after.starts_with(wanted.path)) return false;
    if (after.empty() && !page.add(*first)) return true;
    after.remove_prefix(after.empty() || wanted.path == "/" ? 0 : wanted.path.size());
    if (after == "/") after = {};
    return !page.add_below(*first, wanted.levels, after);
}

}  // namespace quorate::registry
