// Calls the recipes through C++.
#include "bench/features/table.h"
#include "bench/features/through_cpp.h"
#include "quorate/recipes/barrier.h"
#include "quorate/recipes/hash_ring.h"
#include "quorate/recipes/lease.h"
#include "quorate/recipes/links.h"
#include "quorate/recipes/partition.h"
#include "quorate/recipes/queue.h"
#include "quorate/recipes/update.h"

namespace quorate::bench::features {

namespace {

/// Returns a callback for a Result, for which Stage::await() waits.
auto result_done(Stage& s) {
    return [done = s.done()](const auto& result) {
        done({0, result ? std::nullopt : std::optional(result.error()), 0, {}});
    };
}

/// Returns a new partition once it owns all of its items, which are named from 0.
Partition own_all_items(Stage& s, Group& g) {
    std::vector<std::string> items;
    for (std::size_t i = 0; i < s.sizes.state; ++i) items.push_back(std::to_string(i));
    Partition partition(g.registry(), "/partition", items);
    s.until([&] { return partition.mine().size() == items.size(); });
    return partition;
}

void consume_forever(Queue& queue, std::size_t& taken) {
    queue.take([&](const std::string&) {
        ++taken;
        consume_forever(queue, taken);
    });
}

}  // namespace

Operations<Group> cpp_recipe_operations() {
    return {
        {"lease",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 Lease::take(g.registry(), "/leases",
                             {.holder = "subject", .length = wait_limit, .holders = UINT32_MAX},
                             result_done(s));
                 s.await();
             };
         }},
        {"update",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 update(
                     g.registry(), "/nodes/0", [](std::string data) { return data; }, s.done());
                 s.await();
             };
         }},
        {"add",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 for (std::size_t i = 0; i < s.sizes.state; ++i)
                     add(g.registry(), "/count", 1, result_done(s));
                 s.await();
             };
         }},
        {"queue",
         [](Stage& s, Group& g) -> Operation {
             auto& queue = s.make<Queue>(g.registry(), "/queue");
             for (std::size_t i = 0; i < s.sizes.state; ++i) queue.put(s.payload, s.done());
             return [&] {
                 queue.take([done = s.done()](const std::string&) { done({}); });
                 s.await(queue.put(s.payload, s.done()));
             };
         }},
        {"queue-consumers",
         [](Stage& s, Group& g) -> Operation {
             auto& taken = s.make<std::size_t>();
             for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
                 Registry& registry = s.peers()[i % s.peers().size()]->registry();
                 consume_forever(s.make<Queue>(registry, "/queue"), taken);
             }
             auto& queue = s.make<Queue>(g.registry(), "/queue");
             return [&] {
                 taken = 0;
                 for (int i = 0; i < 10; ++i) queue.put(s.payload);
                 s.until([&] { return taken == 10; });
             };
         }},
        {"barrier",
         [](Stage& s, Group& g) -> Operation {
             auto& barriers = s.make<std::vector<Barrier>>();
             barriers.emplace_back(g.registry(), "/barrier", s.sizes.members);
             for (Group* peer : s.peers())
                 barriers.emplace_back(peer->registry(), "/barrier", s.sizes.members);
             return [&] {
                 for (Barrier& each : barriers) {
                     each.on_all_there([&each] { each.leave(); });
                     each.on_all_gone([done = s.done()] { done({}); });
                     each.enter();
                 }
                 s.await();
             };
         }},
        {"partition", [](Stage& s, Group& g) -> Operation { return [&] { own_all_items(s, g); }; }},
        {"partition-owns",
         [](Stage& s, Group& g) -> Operation {
             const auto& partition = s.make<Partition>(own_all_items(s, g));
             return [&, item = std::to_string(s.sizes.state / 2)] { (void)partition.owns(item); };
         }},
        {"hash-ring",
         [](Stage& s, Group& g) -> Operation {
             const auto& ring = s.make<HashRing>(g.registry(), "/nodes");
             return [&] { require(!ring.owner_of("key").empty(), "an owner"); };
         }},
        {"budget",
         [](Stage& s, Group& g) -> Operation {
             auto& budget = s.make<Budget>(g.registry(), "/budget", ample_budget);
             return [&] {
                 const std::uint64_t wish = budget.held() + 1;
                 budget.want(wish);
                 s.until([&] { return budget.held() == wish; });
             };
         }},
        {"register-server",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 Presence server = register_server(g.registry(), "/nodes", "host:80");
                 s.until([&] { return server.exists(); });
                 server = {};
                 s.until([&] { return !g.registry().find("/nodes/host:80"); });
             };
         }},
        {"resolve",
         [](Stage&, Group& g) -> Operation {
             return [&] {
                 require(resolve(g.registry(), "/settings/main/7") == "/nodes/7", "the target");
             };
         }},
        {"properties",
         [](Stage&, Group& g) -> Operation {
             return [&] {
                 require(properties_of(g.registry(), "/settings").contains("key0"), "key0");
             };
         }},
    };
}

}  // namespace quorate::bench::features
