// Who is woken for a change of the registry: whoever watches what has changed, and nobody else.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "group/component/registry_impl.h"
#include "group/thread/wake_up.h"
#include "registry/registry.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// A worker and its component, with the registry between them and nothing else.
struct WatchedRegistry {
    /// The worker's.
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
    /// The component's. False: nothing woke it.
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

TEST(WatchedPaths, AreAllThatAComponentIsWokenFor) {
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
    // Of more than the worker would look at it wakes the component for all.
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

TEST(WatchedPaths, WakeForWhatChangedBeforeTheWorkerKnewOfThem) {
    WatchedRegistry both;
    std::string data;
    const View first = both.library.handle().watch(
        "/a", [&](const Change& now) { data = std::string(now.node.data()); });
    // It is told behind the first one, and before the worker hears of either.
    const View second =
        both.library.handle().watch("/b", [&](const Change&) { both.set("/a", "meanwhile"); });
    EXPECT_TRUE(both.dispatch(0ms));
    EXPECT_EQ(data, "");
    EXPECT_TRUE(both.dispatch(0ms));
    EXPECT_EQ(data, "meanwhile");
}

}  // namespace
}  // namespace quorate::group
