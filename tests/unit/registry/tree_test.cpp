#include "registry/tree.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace quorate::registry
