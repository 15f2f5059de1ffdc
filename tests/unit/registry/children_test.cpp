// The search tree that holds a node's children stays balanced, so operations take logarithmic time.
#include <gtest/gtest.h>

#include "base/random.h"
#include "registry/node.h"

namespace quorate::registry {
namespace {

std::size_t levels(const Shared<ChildEntry>& entry) {
    return entry ? 1 + std::max(levels(entry->before), levels(entry->after)) : 0;
}

Shared<Text> name(std::uint64_t number) {
    std::string digits = std::to_string(number);
    return make_text(std::string(8 - digits.size(), '0') + digits);
}

TEST(Children, StayBalancedUnderSortedInsertionAndRemoval) {
    const Shared<Node> node = Shared<Node>::make();
    Children children;
    constexpr std::uint64_t count = 20000;
    for (std::uint64_t i = 0; i < count; ++i)
        children = children.with(name(i), node);  // sorted order is the worst case
    EXPECT_EQ(children.size(), count);
    EXPECT_EQ(children.totals().nodes, count);
    EXPECT_LE(levels(children.first()), 24u);
    for (std::uint64_t i = 0; i < count - 1000; ++i) children = children.without(view(name(i)));
    EXPECT_EQ(children.size(), 1000u);
    EXPECT_LE(levels(children.first()), 18u);
    std::uint64_t next = count - 1000;
    for (const ChildEntry& child : children) EXPECT_EQ(view(child.name), view(name(next++)));
    EXPECT_EQ(next, count);
}

TEST(Children, StayBalancedUnderBulkAppends) {
    const Shared<Node> node = Shared<Node>::make();
    Children children;
    std::uint64_t count = 0;
    for (const std::uint64_t many : {1, 64, 3, 1000, 64, 1, 5000, 2, 64, 64}) {
        std::vector<Child> last;
        for (std::uint64_t i = 0; i < many; ++i) last.push_back({name(count++), node});
        children = children.with_last(last);
        EXPECT_EQ(children.size(), count);
    }
    EXPECT_LE(levels(children.first()), 20u);
    std::uint64_t next = 0;
    for (const ChildEntry& child : children) EXPECT_EQ(view(child.name), view(name(next++)));
    // The tree also stays balanced under later removals.
    for (std::uint64_t i = 0; i < count; i += 2) children = children.without(view(name(i)));
    EXPECT_LE(levels(children.first()), 18u);
}

}  // namespace
}  // namespace quorate::registry
