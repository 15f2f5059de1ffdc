// Calls the features of the registry and its locks through C++.
#include "bench/features/through_cpp.h"
#include "quorate/lock.h"
#include "quorate/recipes/contenders.h"
#include "quorate/recipes/remove_all.h"

namespace quorate::bench::features {

namespace {

Operation set_first_node(Stage& s, Group& g) {
    return [&] { s.await(g.registry().set("/nodes/0", s.payload, any_version, s.done())); };
}

/// Returns an operation that changes a child of /nodes, and waits until every view has the change.
Operation notify_views(Stage& s, Group& g, decltype(&Registry::watch) watch) {
    auto& calls = s.make<std::size_t>();
    for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
        s.make<View>((g.registry().*watch)("/nodes", [&](const Change&) { ++calls; }));
    }
    s.until([&] { return calls == s.sizes.listeners; });
    return [&, set = set_first_node(s, g)] {
        calls = 0;
        set();
        s.until([&] { return calls == s.sizes.listeners; });
    };
}

void announce_listeners(Stage& s, Group& g) {
    for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
        s.make<Presence>(g.registry().announce("/present/" + std::to_string(i)));
    }
    s.until([&] { return g.registry().find("/present").children().size() == s.sizes.listeners; });
}

/// Queues the listeners for /lock. Returns a variable that points to the latest holder.
Lock*& queue_listeners(Stage& s, Group& g) {
    auto& holder = s.make<Lock*>();
    for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
        auto& lock = s.make<Lock>(g.registry(), "/lock");
        lock.on_granted([&](std::uint64_t) { holder = &lock; });
        lock.acquire();
    }
    s.until(
        [&] { return holder && contenders(g.registry(), "/lock").size() == s.sizes.listeners; });
    return holder;
}

}  // namespace

Operations<Group> cpp_registry_operations() {
    return {
        {"set", set_first_node},
        {"watch", [](Stage& s, Group& g) { return notify_views(s, g, &Registry::watch); }},
        {"watch-tree",
         [](Stage& s, Group& g) { return notify_views(s, g, &Registry::watch_tree); }},
        {"get",
         [](Stage& s, Group& g) -> Operation {
             return [&] { require(g.registry().find("/nodes/7").data() == s.payload, "data"); };
         }},
        {"exists",
         [](Stage&, Group& g) -> Operation {
             return [&] { require(g.registry().find("/nodes").exists(), "/nodes"); };
         }},
        {"children",
         [](Stage&, Group& g) -> Operation {
             return [&] {
                 for (const Node& each : g.registry().find("/nodes").children()) {
                     require(!each.name().empty(), "a name");
                 }
             };
         }},
        {"create",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 s.await(g.registry().create("/nodes/new", s.payload, {}, s.done()));
                 s.await(g.registry().remove("/nodes/new", any_version, s.done()));
             };
         }},
        {"transaction",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 Transaction changes;
                 for (std::size_t i = 0; i < s.sizes.state; ++i) changes.set("/nodes/0", s.payload);
                 s.await(g.registry().commit(std::move(changes), s.done()));
             };
         }},
        {"remove-all",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 s.fill("/tree", s.sizes.state, s.payload);
                 s.await(g.sync(s.done()));
                 remove_all(g.registry(), "/tree", s.done());
                 s.await();
             };
         }},
        {"set-beside-views",
         [](Stage& s, Group& g) -> Operation {
             for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
                 s.make<View>(
                     g.registry().watch("/other/" + std::to_string(i), [](const Change&) {}));
             }
             return set_first_node(s, g);
         }},
        {"set-beside-presences",
         [](Stage& s, Group& g) -> Operation {
             announce_listeners(s, g);
             return set_first_node(s, g);
         }},
        {"set-beside-waiters",
         [](Stage& s, Group& g) -> Operation {
             queue_listeners(s, g);
             return set_first_node(s, g);
         }},
        {"announce",
         [](Stage& s, Group& g) -> Operation {
             announce_listeners(s, g);
             return [&] {
                 Presence presence = g.registry().announce("/present/new");
                 s.until([&] { return presence.exists(); });
                 presence = {};
                 s.until([&] { return !g.registry().find("/present/new"); });
             };
         }},
        {"expiry",
         [](Stage& s, Group& g) -> Operation {
             s.make<View>(g.registry().watch("/short", [](const Change&) {}));
             return [&] {
                 s.await(g.registry().create(
                     "/short", "", {.expires_after = std::chrono::milliseconds(10)}, s.done()));
                 s.until([&] { return !g.registry().find("/short"); });
             };
         }},
        {"lock",
         [](Stage& s, Group& g) -> Operation {
             auto& lock = s.make<Lock>(g.registry(), "/lock");
             return [&] {
                 lock.acquire();
                 s.until([&] { return lock.held(); });
                 lock.release();
             };
         }},
        {"lock-hand-over",
         [](Stage& s, Group& g) -> Operation {
             Lock*& holder = queue_listeners(s, g);
             return [&] {
                 Lock& former = *std::exchange(holder, nullptr);
                 former.release();
                 former.acquire();
                 s.until([&] { return holder != nullptr; });
             };
         }},
        {"contenders",
         [](Stage& s, Group& g) -> Operation {
             queue_listeners(s, g);
             return [&] { contenders(g.registry(), "/lock"); };
         }},
    };
}

}  // namespace quorate::bench::features
