// A registry change wakes a component only if it affects a watched path.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "group/component/registry_impl.h"
#include "group/thread/wake_up.h"
#include "registry/registry.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// A registry without a group. The test acts as both the worker thread, which publishes changes,
/// and the component, which watches them.
struct WatchedRegistry {
    /// Creates or updates a node and publishes the tree, as the worker does.
    void set(const std::string& path, const std::string& data) {
        std::vector<registry::Part> parts;
        const bool is_there = changed.tree().find(path) != nullptr;
        if (is_there) {
            parts.emplace_back(registry::Set{path, Payload(data)});
        } else {
            parts.emplace_back(
                registry::Create{.path = path, .data = Payload(data), .make_parents = true});
        }
        changed.apply({.at = ++at}, parts);
        if (published.show_registry(changed.tree())) wake();
    }
    void wake() {
        published.set_news();
        flag.raise();
    }
    /// Waits for a wake-up and dispatches, as the component does. Returns false on timeout.
    bool dispatch(base::Nanos patience) {
        pollfd ready{flag.get(), POLLIN, 0};
        if (wait_until({&ready, 1}, read_monotonic() + patience) != Woken::ready) return false;
        flag.lower();
        if (published.has_news()) library.dispatch();
        return true;
    }

    Published published;
    WakeFlag flag;
    registry::Registry changed;
    std::uint64_t at = 0;
    RegistryAlone::Impl library{{.published = published,
                                 .ask = {},
                                 .retry = {},
                                 .wake = [this] { wake(); },
                                 .never = [] { return std::nullopt; },
                                 .is_defunct = [] { return false; }}};
};

TEST(WatchedPaths, UnwatchedChangeWakesTheComponentOnlyIfTooManyPathsAreWatched) {
    WatchedRegistry both;
    int told = 0;
    std::vector<View> views;
    views.push_back(both.library.handle().watch("/a", [&](const Change&) { ++told; }));
    while (both.dispatch(0ms)) {
    }
    EXPECT_EQ(told, 1);
    both.set("/b", "1");
    EXPECT_FALSE(both.dispatch(0ms));
    both.set("/a/b", "1");
    EXPECT_TRUE(both.dispatch(0ms));
    EXPECT_EQ(told, 2);
    // With too many watched paths to check, the worker wakes the component for every change.
    for (int i = 0; i < 64; ++i) {
        views.push_back(both.library.handle().watch("/" + std::to_string(i), [](const Change&) {}));
    }
    while (both.dispatch(0ms)) {
    }
    both.set("/b", "2");
    EXPECT_TRUE(both.dispatch(0ms));
    views.clear();
    both.set("/b", "3");
    while (both.dispatch(0ms)) {
    }
    both.set("/a", "3");
    EXPECT_FALSE(both.dispatch(0ms));
}

TEST(WatchedPaths, ChangeMadeBeforeTheWorkerLearnsOfTheWatchStillWakesTheComponent) {
    WatchedRegistry both;
    std::string data;
    const View first = both.library.handle().watch(
        "/a", [&](const Change& now) { data = std::string(now.node.data()); });
    // This callback runs after the first view's, and before the worker learns of either watch.
    const View second =
        both.library.handle().watch("/b", [&](const Change&) { both.set("/a", "meanwhile"); });
    EXPECT_TRUE(both.dispatch(0ms));
    EXPECT_EQ(data, "");
    EXPECT_TRUE(both.dispatch(0ms));
    EXPECT_EQ(data, "meanwhile");
}

}  // namespace
}  // namespace quorate::group
