#include "registry/differences.h"

#include <gtest/gtest.h>

#include <map>

#include "base/random.h"

namespace quorate::registry {
namespace {

TEST(Differences, ListAddedAndRemovedChildren) {
    base::Random random(7);
    Children children;
    std::map<std::string, std::uint64_t> list;  // name -> created_at
    for (std::uint64_t round = 1; round <= 500; ++round) {
        const Children before = children;
        const auto listed = list;
        for (std::uint64_t i = random.below(20); i > 0; --i) {
            const std::string name = std::to_string(random.below(200));
            if (list.contains(name)) {
                children = children.without(name);
                list.erase(name);
            }
            if (random.one_in(3)) continue;
            Node made;
            made.created_at = round;
            children = children.with(make_text(name), Shared<Node>::make(made));
            list[name] = round;
        }
        std::vector<std::string_view> came;
        std::vector<std::string_view> went;
        const auto is_in = [](const auto& one, const auto& all) {
            const auto found = all.find(one.first);
            return found != all.end() && found->second == one.second;
        };
        for (const auto& one : list) {
            if (!is_in(one, listed)) came.push_back(one.first);
        }
        for (const auto& one : listed) {
            if (!is_in(one, list)) went.push_back(one.first);
        }
        const Differences found = differences(before, children);
        ASSERT_EQ(found.came, came);
        ASSERT_EQ(found.went, went);
    }
}

TEST(Differences, ListChildrenWithChangedData) {
    Node node;
    node.created_at = node.changed_at = 1;
    Children before;
    for (const char* name : {"a", "b", "c"}) {
        before = before.with(make_text(name), Shared<Node>::make(node));
    }
    node.changed_at = 2;
    const Children after = before.with(make_text("b"), Shared<Node>::make(node));
    const Differences found = differences(before, after);
    EXPECT_EQ(found.changed, std::vector<std::string_view>{"b"});
    EXPECT_TRUE(found.came.empty() && found.went.empty());
    EXPECT_TRUE(differences(after, after).none());
}

}  // namespace
}  // namespace quorate::registry
