// Tests that the ToldView checker detects missing and spurious change notifications.
#include "tests/sim/rules/told_view.h"

#include <gtest/gtest.h>

#include "group/component/registry_impl.h"
#include "registry/registry.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {
namespace {

class ToldViewTest : public testing::Test {
protected:
    /// Passes the library's notifications for "/a" to `told`.
    void watch(std::function<void(const Change&)> told) {
        view_ = library_.handle().watch_tree("/a", std::move(told));
    }
    registry::Tree change(registry::Part part) {
        changed_.apply({.at = ++at_}, std::span(&part, 1));
        published_.registry().show(changed_.tree());
        library_.dispatch();
        return changed_.tree();
    }
    registry::Tree make(const std::string& path) {
        return change(registry::Create{.path = path, .make_parents = true});
    }

    group::Published published_;
    RegistryAlone::Impl library_{{.published = published_,
                                  .ask = {},
                                  .retry = {},
                                  .wake = [] {},
                                  .never = [] { return std::nullopt; },
                                  .is_defunct = [] { return false; }}};
    registry::Registry changed_;
    std::uint64_t at_ = 0;
    View view_;
};

TEST_F(ToldViewTest, accepts_only_the_tree_that_matches_the_notifications) {
    ToldView children("/a", ToldView::Of::children);
    ToldView all("/a", ToldView::Of::whole_tree);
    children.begin(library_.handle());
    all.begin(library_.handle());
    EXPECT_THROW(all.expect({}), RuleBroken);
    const auto expect_both = [&](const registry::Tree& tree) {
        EXPECT_NO_THROW(children.expect(tree));
        EXPECT_NO_THROW(all.expect(tree));
    };
    expect_both(make("/b"));
    expect_both(make("/a/1/2"));
    const registry::Tree before = make("/a/3");
    expect_both(change(registry::Set{"/a", Payload("new")}));
    EXPECT_THROW(all.expect(before), RuleBroken);
    expect_both(change(registry::Set{"/a/1/2", Payload("new")}));
    expect_both(change(registry::Remove{"/a/1/2"}));
    EXPECT_THROW(all.expect(before), RuleBroken);
    EXPECT_THROW(children.expect(before), RuleBroken);
}

TEST_F(ToldViewTest, detects_an_unreported_child) {
    ToldView all("/a", ToldView::Of::whole_tree);
    watch([&](Change change) {
        change.joined.clear();
        all.told(change);
    });
    EXPECT_THROW(all.expect(make("/a/1")), RuleBroken);
}

TEST_F(ToldViewTest, detects_the_removal_of_an_unknown_child) {
    ToldView all("/a", ToldView::Of::whole_tree);
    watch([&](Change change) {
        change.left = {"2"};
        EXPECT_THROW(all.told(change), RuleBroken);
    });
    make("/a/1");
}

TEST_F(ToldViewTest, detects_a_change_to_an_unknown_child) {
    ToldView all("/a", ToldView::Of::whole_tree);
    watch([&](Change change) {
        change.changed = std::move(change.joined);
        EXPECT_EQ(change.changed.size(), 1u);
        EXPECT_THROW(all.told(change), RuleBroken);
    });
    make("/a/1");
}

}  // namespace
}  // namespace quorate::sim
