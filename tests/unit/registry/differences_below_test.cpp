#include "registry/differences_below.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/random.h"
#include "registry/registry.h"

namespace quorate::registry {
namespace {

/// Maps each node's relative path to its created_at and changed_at.
using Listing = std::map<std::string, std::pair<std::uint64_t, std::uint64_t>>;

void list_below(const std::string& above, const Node& node, Listing& listing) {
    for (const ChildEntry& child : node.children) {
        const std::string path = above + std::string(view(child.name));
        listing[path] = {child.node->created_at, child.node->changed_at};
        list_below(path + '/', *child.node, listing);
    }
}

Shared<Node> changed(const Node& node, std::uint64_t round, base::Random& random, int depth) {
    Node copy;
    copy.children = node.children;
    copy.created_at = node.created_at;
    copy.changed_at = node.changed_at;
    const std::string name(1, static_cast<char>('a' + random.below(5)));
    const Node* child = copy.children.find(name);
    if (child == nullptr) {
        Node made;
        made.created_at = made.changed_at = round;
        copy.children = copy.children.with(make_text(name), Shared<Node>::make(made));
    } else if (random.one_in(6)) {
        copy.children = copy.children.without(name);
    } else if (depth == 3 || random.one_in(3)) {
        Node written;
        written.children = child->children;
        written.created_at = child->created_at;
        written.changed_at = round;
        copy.children = copy.children.with(make_text(name), Shared<Node>::make(written));
    } else {
        copy.children =
            copy.children.with(make_text(name), changed(*child, round, random, depth + 1));
    }
    return Shared<Node>::make(copy);
}

TEST(DifferencesBelow, MatchAFullComparisonOfBothTrees) {
    base::Random random(11);
    Shared<Node> root = Shared<Node>::make(Node());
    std::size_t told = 0;
    for (std::uint64_t round = 1; round <= 2000; ++round) {
        const Shared<Node> before = root;
        for (std::uint64_t i = random.below(4); i > 0; --i) {
            root = changed(*root, 10 * round + i, random, 0);
        }
        Listing old;
        Listing fresh;
        list_below("", *before, old);
        list_below("", *root, fresh);
        std::set<std::string> came;
        std::set<std::string> went;
        std::set<std::string> written;
        for (const auto& [path, node] : fresh) {
            const auto was = old.find(path);
            if (was == old.end() || was->second.first != node.first) came.insert(path);
            if (was != old.end() && was->second.first == node.first &&
                was->second.second != node.second) {
                written.insert(path);
            }
        }
        for (const auto& [path, node] : old) {
            const auto is = fresh.find(path);
            if (is == fresh.end() || is->second.first != node.first) went.insert(path);
        }
        const DifferencesBelow found = differences_below(before->children, root->children);
        const auto as_set = [](const std::vector<std::string>& paths) {
            return std::set<std::string>(paths.begin(), paths.end());
        };
        ASSERT_EQ(as_set(found.came), came);
        ASSERT_EQ(as_set(found.went), went);
        ASSERT_EQ(as_set(found.changed), written);
        ASSERT_EQ(found.came.size() + found.went.size() + found.changed.size(),
                  came.size() + went.size() + written.size())
            << "each is told once";
        ASSERT_EQ(found.none(), came.empty() && went.empty() && written.empty());
        told += came.size() + went.size() + written.size();
    }
    EXPECT_GT(told, 2000u);
}

}  // namespace
}  // namespace quorate::registry
