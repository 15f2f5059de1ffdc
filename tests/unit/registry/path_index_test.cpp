#include "registry/path_index.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "registry/differences.h"
#include "registry/registry.h"

namespace quorate::registry {
namespace {

/// A registry that changes at random among the 24 + 24 * 24 nodes of `paths`.
class RandomlyChangedTree : public testing::Test {
protected:
    RandomlyChangedTree() {
        for (int i = 0; i < 24; ++i) {
            paths_.push_back("/" + std::to_string(i));
            for (int j = 0; j < 24; ++j)
                paths_.push_back("/" + std::to_string(i) + "/" + std::to_string(j));
        }
    }
    /// Makes a few changes or many, and returns the former tree.
    Tree change() {
        Tree before = nodes_.tree();
        for (std::uint64_t i = random_.below(random_.one_in(4) ? 200 : 4); i > 0; --i) {
            const std::string& path = paths_[random_.below(paths_.size())];
            Part part = Create{.path = path, .make_parents = true};
            if (nodes_.tree().find(path) != nullptr)
                part = random_.one_in(3) ? Part(Set{path, Payload("new")}) : Remove{path};
            nodes_.apply({.at = ++at_}, std::span(&part, 1));
        }
        return before;
    }

    base::Random random_{3};
    std::vector<std::string> paths_;
    Registry nodes_;
    std::uint64_t at_ = 0;
};

TEST_F(RandomlyChangedTree, PathIndexVisitsEachChangedPathOnceAndNoOther) {
    paths_.insert(paths_.end(), {"/", "", "1", "/1/", "//", "/1//2", std::string(100'000, '/')});
    PathIndex index;
    std::set<PathIndex::Key> added;
    for (int round = 0; round < 200; ++round) {
        for (int i = 0; i < 20; ++i) {
            const std::size_t key = random_.below(paths_.size());
            if (added.erase(key) > 0) {
                index.remove(paths_[key], key);
            } else {
                added.insert(key);
                index.add(paths_[key], key);
            }
        }
        const Tree before = change();
        std::multiset<PathIndex::Key> expected;
        for (const PathIndex::Key key : added) {
            if (before.differs_at(paths_[key], nodes_.tree())) expected.insert(key);
        }
        std::multiset<PathIndex::Key> visited;
        index.for_each_changed(before, nodes_.tree(), [&](auto key) { visited.insert(key); });
        ASSERT_EQ(visited, expected) << "round " << round;
    }
}

TEST_F(RandomlyChangedTree, ForEachDifferenceVisitsEachChangedNodeOrStopsAtItsLimit) {
    for (int round = 0; round < 100; ++round) {
        const Tree before = change();
        std::multiset<std::string> expected;
        for (const std::string& path : paths_) {
            if (before.differs_at(path, nodes_.tree())) expected.insert(path);
        }
        std::multiset<std::string> visited;
        const auto visit = [&](std::string_view path, const Node* node) {
            EXPECT_EQ(node, nodes_.tree().find(path));
            visited.emplace(path);
        };
        ASSERT_TRUE(for_each_difference(before, nodes_.tree(), visit, expected.size() + 1));
        ASSERT_EQ(visited, expected);
        ASSERT_FALSE(for_each_difference(before, nodes_.tree(), visit, expected.size()));
    }
}

TEST(PathIndex, VisitsAPathThatOnlyAnEnsembleAccepts) {
    const std::string name(max_path_bytes, 'n');
    Tree after;
    after.change("/", [&](Node& root) {
        root.children = root.children.with(make_text(name), Shared<Node>::make());
    });
    PathIndex index;
    index.add("/" + name, 7);
    std::vector<PathIndex::Key> visited;
    index.for_each_changed(Tree(), after, [&](auto key) { visited.push_back(key); });
    EXPECT_EQ(visited, std::vector<PathIndex::Key>{7});
}

}  // namespace
}  // namespace quorate::registry
