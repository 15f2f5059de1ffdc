// A registry change visits only the views, presences, locks and budgets that it concerns.
#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "group/budget/status.h"
#include "group/component/registry_impl.h"
#include "group/component/registry_timer.h"
#include "quorate/lock.h"
#include "quorate/recipes/budget.h"
#include "registry/registry.h"
#include "tests/ask_in_steps.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// A component with a confirmed session. The test applies its requests, as a group would.
struct Gateway {
    Gateway() {
        published.session().show(7, base::never, base::never);
        apply({registry::Create{.path = "/devices/other", .make_parents = true}});
    }
    RequestDone apply(const std::vector<registry::Part>& parts) {
        const registry::Outcome outcome = nodes.apply({.session = 7, .at = ++at}, parts);
        if (published.show_registry(nodes.tree())) published.set_news();
        RequestDone done{at, outcome.error, at, {}};
        for (const auto& part : outcome.parts) {
            done.parts.push_back(
                {.error = {}, .path = std::string(part.path), .created_at = part.created_at});
        }
        return done;
    }
    /// Dispatches for as long as the component is woken, and applies its requests.
    void settle() {
        while (published.has_news() || !requests.empty()) {
            std::vector<std::function<void()>> completions;
            for (const auto& [parts, done] : std::exchange(requests, {}))
                completions.emplace_back([then = done, outcome = apply(parts)] { then(outcome); });
            library.dispatch();
            for (const auto& complete : completions) complete();
        }
    }
    /// Returns the cost of `change` and of the dispatches that follow it.
    std::size_t cost_of(const std::function<void()>& change) {
        settle();
        steps = 0;
        change();
        published.set_news();
        settle();
        return steps;
    }

    Published published;
    registry::Registry nodes;
    std::uint64_t at = 0;
    base::Nanos now = 1h;
    /// The calls of is_defunct(), which precedes each visit of a view or a listener.
    std::size_t steps = 0;
    std::deque<std::pair<std::vector<registry::Part>, Completion>> requests;
    RegistryAlone::Impl library{
        {.published = published,
         .ask =
             [this](std::vector<registry::Part> parts, Completion done) {
                 requests.emplace_back(std::move(parts), std::move(done));
                 return Request(RequestId{1});
             },
         .retry = {},
         .wake = [this] { published.set_news(); },
         .never = [] { return std::nullopt; },
         .is_defunct =
             [this] {
                 ++steps;
                 return false;
             },
         .monotonic = [this] { return now; },
         .elapsed = [this] { return now; },
         .member =
             [] {
                 return RegistryBackend::MemberFacts{
                     .name = "gateway", .spec = {.size = 1}, .incarnation = {}};
             },
         .ask_in_steps =
             [this](std::vector<registry::Part> parts, const Sequel& sequel,
                    const Completion& done) {
                 return tests::ask_in_steps(*library.backend(), std::move(parts), sequel, done);
             }}};
    Registry& handle = library.handle();
};

TEST(ManyListeners, AChangeCostsTheSameBesideTenTimesAsMany) {
    const auto costs_beside = [](int count) {
        Gateway gateway;
        Registry& registry = gateway.handle;
        std::vector<View> views;
        std::vector<Presence> presences;
        std::deque<Lock> locks;
        std::deque<Budget> budgets;
        int calls = 0;
        for (int i = 0; i < count; ++i) {
            const std::string device = "/devices/" + std::to_string(i);
            views.push_back(registry.watch(device, [&](const Change&) { ++calls; }));
            views.push_back(registry.watch_tree(device, [&](const Change&) { ++calls; }));
            views.push_back(registry.watch_session([](Session) {}));
            presences.push_back(registry.announce(device + "/here"));
            locks.emplace_back(registry, device + "/lock").acquire();
            locks.emplace_back(registry, "/chargers", LockOptions{.holders = 2}).acquire();
            budgets.emplace_back(registry, device + "/feed", BudgetOptions{.total = 10});
        }
        std::vector<std::size_t> costs;
        costs.push_back(gateway.cost_of([&] {
            calls = 0;
            gateway.apply({registry::Set{"/devices/other", Payload("x")}});
        }));
        EXPECT_EQ(calls, 0);
        costs.push_back(
            gateway.cost_of([&] { gateway.apply({registry::Remove{"/devices/3/here"}}); }));
        EXPECT_EQ(calls, 4) << "two views see the node go and return";
        EXPECT_TRUE(presences[3].exists());
        EXPECT_TRUE(locks[1].held() && locks[3].held() && locks[5].is_blocked());
        costs.push_back(gateway.cost_of([&] { locks[3].release(); }));
        EXPECT_TRUE(locks[1].held() && locks[5].held() && locks[7].is_blocked());
        costs.push_back(gateway.cost_of([&] { budgets[3].want(5); }));
        costs.push_back(gateway.cost_of([&] { presences[3] = {}; }));
        return costs;
    };
    EXPECT_EQ(costs_beside(100), costs_beside(10));
}

TEST(ManyListeners, ASemaphoreOfAnySizePassesEachPlaceToTheNextWaiter) {
    for (const std::uint32_t holders : {1U, 3U, 32U, 33U}) {
        Gateway gateway;
        std::deque<Lock> locks;
        for (std::uint32_t i = 0; i < holders + 6; ++i)
            locks.emplace_back(gateway.handle, "/bay", LockOptions{.holders = holders}).acquire();
        // Holders and waiters leave, from every part of the queue.
        for (std::size_t turn = 0; !locks.empty(); ++turn) {
            gateway.settle();
            for (std::size_t i = 0; i < locks.size(); ++i)
                ASSERT_EQ(locks[i].held(), i < holders) << holders << " " << turn << " " << i;
            locks.erase(locks.begin() + static_cast<std::ptrdiff_t>(turn * 5 % locks.size()));
        }
    }
}

TEST(ManyListeners, AHolderLearnsThatItsNodeWasRemoved) {
    Gateway gateway;
    Lock lock(gateway.handle, "/disk");
    std::string events;
    lock.on_granted([&](std::uint64_t) { events += "granted "; });
    lock.on_lost([&] { events += "lost "; });
    lock.acquire();
    gateway.settle();
    const std::string name(gateway.handle.find("/disk").children()[0].name());
    gateway.apply({registry::Remove{"/disk/" + name}});
    gateway.settle();
    EXPECT_EQ(events, "granted lost granted ");
}

TEST(ManyListeners, APresenceReturnsIfItsNodeCameAndWentBetweenTwoDispatches) {
    Gateway gateway;
    const Presence presence = gateway.handle.announce("/here");
    gateway.library.dispatch();
    const auto [parts, done] = std::exchange(gateway.requests, {}).front();
    const RequestDone created = gateway.apply(parts);
    gateway.library.follow();
    done(created);
    gateway.library.dispatch_due();
    ASSERT_TRUE(presence.exists());
    gateway.apply({registry::Remove{"/here"}});
    gateway.settle();
    EXPECT_TRUE(presence.exists());
}

TEST(ManyListeners, ViewsRunInTheOrderOfTheirCreationAndResumeAfterAnException) {
    Gateway gateway;
    std::string order;
    std::vector<View> views;
    for (const char* path : {"/c", "/a", "/b"}) {
        views.push_back(gateway.handle.watch(path, [&](const Change& change) {
            if (!change.node) return;
            order += change.path;
            if (change.path == "/a") throw std::runtime_error("a handler fails");
        }));
    }
    gateway.settle();
    gateway.apply({registry::Create{.path = "/a"}, registry::Create{.path = "/b"},
                   registry::Create{.path = "/c"}});
    EXPECT_THROW(gateway.settle(), std::runtime_error);
    gateway.settle();
    EXPECT_EQ(order, "/c/a/b");
}

TEST(ManyListeners, ADestroyedPresenceReleasesItsHandler) {
    Gateway gateway;
    const auto captured = std::make_shared<int>();
    Presence presence = gateway.handle.announce("/here", "", {}, [captured](const PartDone&) {});
    gateway.settle();
    presence = {};
    gateway.settle();
    gateway.library.dispatch();
    EXPECT_EQ(captured.use_count(), 1);
}

TEST(ManyListeners, ATimerRunsOnceAtItsOwnEarliestTime) {
    Gateway gateway;
    gateway.library.dispatch();
    std::string runs;
    RegistryTimer early(gateway.handle, [&] { runs += "early "; });
    RegistryTimer late(gateway.handle, [&] { runs += "late "; });
    for (const Duration delay : {2s, 1s, 1s, 3s}) early.set(delay);
    late.set(3s);
    for (const char* expected : {"early ", "", "late ", ""}) {
        EXPECT_EQ(gateway.published.take_look_later(), gateway.now < 1h + 3s);
        gateway.now += 1s;
        gateway.library.dispatch();
        EXPECT_EQ(std::exchange(runs, ""), expected);
    }
}

TEST(ManyListeners, TheWorkerReportsOnlyTheRemovedOneOfManyGuardedNodes) {
    Gateway gateway;
    std::vector<GuardedNode> guarded;
    for (int i = 0; i < 20; ++i) {
        const std::string path = "/devices/" + std::to_string(i);
        guarded.push_back({path, gateway.apply({registry::Create{.path = path}}).index,
                           std::make_shared<std::atomic<std::uint64_t>>(0)});
        gateway.published.guard(guarded.back());
    }
    gateway.apply({registry::Remove{"/devices/19"}});
    gateway.apply({registry::Remove{"/devices/7"}});
    for (std::size_t i = 0; i < guarded.size(); ++i)
        EXPECT_EQ(guarded[i].removed->load(), i == 7 || i == 19 ? guarded[i].created_at : 0) << i;
}

TEST(ManyListeners, TheListOfBudgetsFollowsTheirHoldersBesideFewOrManyLocks) {
    for (const int count : {0, 100}) {
        Gateway gateway;
        std::deque<Lock> locks;
        for (int i = 0; i < count; ++i)
            locks.emplace_back(gateway.handle, "/locks/" + std::to_string(i)).acquire();
        budget::BudgetFinder finder;
        std::vector<BudgetStatus> listed;
        const auto list = [&] {
            gateway.settle();
            finder.update(gateway.nodes, listed);
            std::string text;
            for (const BudgetStatus& each : listed)
                text += each.path + "=" + std::to_string(each.requested_total);
            return text;
        };
        EXPECT_EQ(list(), "");
        std::optional<Budget> one(std::in_place, gateway.handle, "/b", BudgetOptions{.total = 1});
        EXPECT_EQ(list(), "/b=1");
        Budget other(gateway.handle, "/a", {.total = 2});
        EXPECT_EQ(list(), "/a=2/b=1");
        EXPECT_EQ(list(), "/a=2/b=1");
        ASSERT_TRUE(other.set_total(3, [](const RequestDone&) {}));
        one.reset();
        EXPECT_EQ(list(), "/a=3");
    }
}

TEST(ManyListeners, WatchersThatEndBeforeTheirFirstRunLeaveNothingQueued) {
    Watchers watchers;
    watchers.schedule(std::make_shared<Watcher>());
    ASSERT_TRUE(watchers.has_due());
    EXPECT_TRUE(watchers.empty());
    EXPECT_FALSE(watchers.has_due());
}

}  // namespace
}  // namespace quorate::group
