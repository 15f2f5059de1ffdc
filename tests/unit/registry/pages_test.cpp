// Paginated reads of a tree.
#include "registry/pages.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/random.h"
#include "registry/registry.h"

namespace quorate::registry {
namespace {

Tree tree_of(const std::vector<std::string>& paths) {
    Registry registry;
    std::uint64_t at = 0;
    for (const std::string& path : paths) {
        const Part parts[] = {Create{.path = path, .data = Payload("1234"), .make_parents = true}};
        (void)registry.apply({.at = ++at}, parts);
    }
    return registry.tree();
}

/// Returns the paths of all pages that follow the path `after`.
std::vector<std::string> read(const Tree& tree, std::string_view path, std::uint32_t levels,
                              std::size_t max_nodes = 100, std::size_t max_bytes = 1000,
                              std::string after = {}) {
    std::vector<std::string> all;
    const Subtree subtree{std::string(path), levels};
    const auto add = [&](const std::string& found, const Node&, std::string_view) {
        all.push_back(found);
    };
    while (read_subtrees(tree, {{&subtree, 1}, after, max_nodes, max_bytes}, add).more)
        after = all.back();
    return all;
}

TEST(Pages, DescendToTheRequestedDepth) {
    const Tree tree = tree_of({"/a/b/c", "/a/d", "/a-b", "/e"});
    using Paths = std::vector<std::string>;
    EXPECT_EQ(read(tree, "/", 0), Paths{"/"});
    EXPECT_EQ(read(tree, "/", 1), (Paths{"/", "/a", "/a-b", "/e"}));
    EXPECT_EQ(read(tree, "/a", 9), (Paths{"/a", "/a/b", "/a/b/c", "/a/d"}));
    EXPECT_EQ(read(tree, "/none", 9), Paths{});
}

TEST(Pages, CoverTheWholeTreeForAnyPageSize) {
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        base::Random random(seed);
        std::vector<std::string> paths;
        for (int i = 0; i < 60; ++i) {
            std::string path;
            for (std::uint64_t depth = 1 + random.below(4); depth > 0; --depth) {
                path +=
                    "/" + std::string(1 + random.below(2), '-') + std::to_string(random.below(6));
            }
            paths.push_back(path);
        }
        const Tree tree = tree_of(paths);
        const auto whole = read(tree, "/", 64, 10'000, 1'000'000);
        EXPECT_EQ(whole.size(), tree.root().children.totals().nodes + 1);
        EXPECT_EQ(read(tree, "/", 64, 1), whole);
        EXPECT_EQ(read(tree, "/", 64, 7), whole);
        EXPECT_EQ(read(tree, "/", 64, 100, 9), whole) << "two of four bytes each";
    }
}

TEST(Pages, ResumeAfterARemovedNode) {
    const Tree tree = tree_of({"/a", "/c"});
    EXPECT_EQ(read(tree, "/", 2, 10, 10, "/b/x"), std::vector<std::string>{"/c"});
    EXPECT_TRUE(read(tree, "/a", 2, 10, 10, "/").empty()) << "that is not below it";
}

TEST(Pages, EndInsideOrBetweenSubtreesAndCountOnlyTheWantedData) {
    const Tree tree = tree_of({"/a/1", "/a/2", "/b"});
    const Subtree subtrees[] = {{"/missing"}, {"/a", 1, 1}, {"/b"}};
    std::string found;
    const auto read_up_to = [&](std::size_t max_bytes) {
        found.clear();
        return read_subtrees(tree, {subtrees, {}, 10, max_bytes},
                             [&](const std::string& path, const Node&, std::string_view data) {
                                 found += path + '=' + std::string(data) + ' ';
                             });
    };
    EXPECT_EQ(read_up_to(1), (PageEnd{1, true}));
    EXPECT_EQ(read_up_to(5), (PageEnd{2, false}));
    EXPECT_EQ(read_up_to(6), (PageEnd{3, false}));
    EXPECT_EQ(found, "/a= /a/1=1 /a/2=1 /b=1234 ");
}

TEST(Pages, NeitherPassNorCountDataThatIsNotWorldReadable) {
    Registry registry;
    const Part parts[] = {
        Create{.path = "/a", .data = Payload("1234")},
        Create{.path = "/b", .data = Payload("secret"), .access = {{"name:ann", may_do_all}}}};
    (void)registry.apply({.at = 1}, parts);
    const Subtree subtrees[] = {{"/a"}, {"/b"}};
    std::string found;
    const PageEnd end =
        read_subtrees(registry.tree(), {subtrees, {}, 10, 4},
                      [&](const std::string& path, const Node&, std::string_view data) {
                          found += path + '=' + std::string(data) + ' ';
                      });
    EXPECT_EQ(end, (PageEnd{2, false}));
    EXPECT_EQ(found, "/a=1234 /b= ");
}

}  // namespace
}  // namespace quorate::registry
