#include "registry/tree.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "registry/registry.h"

namespace quorate::registry {
namespace {

class TreeDiffers : public testing::Test {
protected:
    TreeDiffers() {
        for (const char* path : {"/a/b/c", "/a/d", "/e"}) {
            change(Create{.path = path, .make_parents = true});
        }
    }
    /// Applies `part`, and returns the paths at which the new tree differs from the old one.
    std::vector<std::string> change(Part part) {
        const Tree before = registry_.tree();
        const Outcome done = registry_.apply({.at = ++at_}, std::span(&part, 1));
        EXPECT_FALSE(done.error);
        std::vector<std::string> all;
        for (const char* path : {"/", "/a", "/a/b", "/a/b/c", "/a/d", "/e", "/f", "/f/g"}) {
            const bool differs = registry_.tree().differs_at(path, before);
            EXPECT_EQ(differs, before.differs_at(path, registry_.tree()));
            if (differs) all.emplace_back(path);
        }
        return all;
    }

    Registry registry_;
    std::uint64_t at_ = 0;
};

using Paths = std::vector<std::string>;

TEST_F(TreeDiffers, ReportsOnlyTheChangedNodeAndItsAncestors) {
    EXPECT_EQ(change(Set{"/a/b/c", Payload("new")}), (Paths{"/", "/a", "/a/b", "/a/b/c"}));
    EXPECT_EQ(change(Create{.path = "/f/g", .make_parents = true}), (Paths{"/", "/f", "/f/g"}));
    EXPECT_EQ(change(Remove{"/e"}), (Paths{"/", "/e"}));
    EXPECT_EQ(change(SetAccess{"/a/d", {}}), (Paths{"/", "/a", "/a/d"}));
}

TEST_F(TreeDiffers, ReportsNoDifferenceForAnInvalidPathOrIdenticalTrees) {
    const Tree empty;
    for (const char* path : {"", "a", "a/b", "//", "/a/", "/a//b"}) {
        EXPECT_FALSE(registry_.tree().differs_at(path, empty)) << path;
    }
    EXPECT_FALSE(registry_.tree().differs_at("/", registry_.tree()));
}

std::string serialized(const Tree& tree) {
    std::string image(image_bytes(tree.root()), '\0');
    read_image(tree.root(), 0, image);
    return image;
}

TEST(Tree, ChangesAnUnsharedNodeInPlace) {
    Registry registry;
    const Part create = Create{.path = "/a/b", .make_parents = true};
    const Part set = Set{"/a/b", Payload("new")};
    registry.apply({.at = 1}, {&create, 1});
    const Node* node = registry.tree().find("/a/b");
    registry.apply({.at = 2}, {&set, 1});
    ASSERT_EQ(registry.tree().find("/a/b"), node);
    EXPECT_EQ(view(node->data), "new");
}

TEST(Tree, KeepsItsCopiesAndTotalsThroughChangesInPlace) {
    Registry registry;
    std::vector<std::pair<Tree, std::string>> copies;
    std::mt19937 random(1);
    for (std::uint64_t at = 1; at <= 2000; ++at) {
        std::string path;
        for (auto depth = 1 + random() % 3; depth > 0; --depth)
            path += "/" + std::to_string(random() % 4);
        const Payload data(std::string(random() % 4, 'x'));
        const Part parts[] = {Create{path, data}, Set{path, data}, Remove{path}};
        registry.apply({.at = at}, {&parts[random() % 3], 1});
        if (random() % 20 == 0) copies.emplace_back(registry.tree(), serialized(registry.tree()));
    }
    for (const auto& [copy, image] : copies) {
        ASSERT_EQ(serialized(copy), image);
        ImageReader reader;
        ASSERT_TRUE(reader.add(image) && reader.complete());
        EXPECT_EQ(reader.take()->children.totals(), copy.root().children.totals());
    }
}

TEST(Tree, KeepsNoParentsOfANodeThatCannotBeCreated) {
    Registry registry;
    const Part create = Create{.path = "/a/b", .make_parents = true, .access = {{"digest:ann"}}};
    EXPECT_TRUE(registry.apply({.at = 1}, {&create, 1}).error);
    EXPECT_TRUE(registry.tree().is_untouched());
}

}  // namespace
}  // namespace quorate::registry
