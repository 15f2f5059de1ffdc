// Budget: the shares never exceed the total, are fair, and move only after the stated waits.
#include "quorate/recipes/budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <numeric>
#include <random>

#include "quorate/lock.h"
#include "quorate/testing.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;
using Amounts = std::vector<std::uint64_t>;

struct Charger {
    Charger(Coordinator& on, const GroupSpec& spec, const BudgetOptions& options,
            std::uint64_t wish)
        : host(on),
          group(on.join_group("depot", "A", spec)),
          feed(group.registry(), "/feed", options) {
        feed.want(wish);
    }
    Coordinator& host;
    Group& group;
    Budget feed;
};

/// The parameter is GroupSpec::durable.
class Budgets : public ::testing::TestWithParam<bool> {
protected:
    static constexpr Duration release_time = 500ms;
    static constexpr Duration hold_time = 1600ms;  // the default of the lan profile

    Coordinator& add(std::uint64_t wish, Role role = Role::member) {
        CoordinatorOptions host{.component = "c" + std::to_string(cluster->hosts().size()),
                                .role = role};
        if (spec.durable && role != Role::observer) host.data_dir = "/data";
        return cluster->add(host, [this, wish, stated = options](Coordinator& on) {
            cluster->make<Charger>(on, spec, stated, wish);
        });
    }
    /// Starts one member for each wish, and waits until the budget is open.
    void start(const Amounts& wishes) {
        spec.size = static_cast<std::uint32_t>(wishes.size());
        for (const std::uint64_t wish : wishes) add(wish);
        cluster->add_invariant("the shares fit the total", [this] {
            std::uint64_t total = 0;
            for (const Charger* each : all()) total = std::max(total, each->feed.total());
            return sum() <= total;
        });
        cluster->run_until_leader();
        cluster->run_for(4s);
    }
    std::vector<Charger*> all() const { return cluster->all<Charger>(); }
    Charger& at(std::size_t i) const {
        const Coordinator* host = &cluster->hosts()[i].get();
        const auto chargers = all();
        return **std::ranges::find_if(chargers, [&](auto* each) { return &each->host == host; });
    }
    Amounts shares() const {
        Amounts held;
        for (const Charger* each : all()) held.push_back(each->feed.held());
        std::ranges::sort(held);
        return held;
    }
    std::uint64_t sum() const {
        const Amounts held = shares();
        return std::accumulate(held.begin(), held.end(), std::uint64_t{0});
    }
    bool reaches(const Amounts& sorted, Duration limit = 10s) {
        return cluster->run_until([&] { return shares() == sorted; }, limit);
    }
    /// Returns the time until the share of `charger` differs from its present one.
    Duration until_change(const Charger& charger) {
        const Duration began = cluster->now();
        const std::uint64_t before = charger.feed.held();
        EXPECT_TRUE(cluster->run_until([&] { return charger.feed.held() != before; }));
        return cluster->now() - began;
    }
    /// Makes charger `i` the leader, so that faults of the others cause no election.
    void lead(std::size_t i) { cluster->elect(at(i).host); }
    std::uint64_t entries() const { return at(0).group.status().commit_index; }

    GroupSpec spec{.durable = GetParam()};
    BudgetOptions options{.total = 100, .floor = 10, .release_time = release_time};
    std::optional<Cluster> cluster{ClusterOptions{.seed = 1}};
};
INSTANTIATE_TEST_SUITE_P(Durable, Budgets, ::testing::Bool());

TEST_P(Budgets, GiveOnlyTheFloorUntilEarlierSharesHaveEnded) {
    spec.size = 3;
    for (int i = 0; i < 3; ++i) add(100);
    EXPECT_EQ(shares(), (Amounts{10, 10, 10}));
    EXPECT_GE(until_change(at(0)), hold_time + release_time);
    EXPECT_TRUE(reaches({33, 33, 34}));
}

TEST_P(Budgets, AreMaxMinFairAndThenWriteNothing) {
    start({0, 15, UINT64_MAX, 40, 100});
    EXPECT_EQ(shares(), (Amounts{10, 15, 25, 25, 25}));
    const std::uint64_t before = entries();
    cluster->run_for(30s);
    EXPECT_EQ(entries(), before);
}

TEST_P(Budgets, GrantAFreeAmountWithOneEntry) {
    start({20, 20, 20});
    const std::uint64_t before = entries();
    at(1).feed.want(50);
    EXPECT_LT(until_change(at(1)), 30ms);
    cluster->run_for(3s);
    EXPECT_EQ(shares(), (Amounts{20, 20, 50}));
    EXPECT_EQ(entries(), before + 1);
}

TEST_P(Budgets, MoveAnAmountOnlyAfterTheReleaseTime) {
    start({80, 0, 0});
    Amounts seen;
    at(0).feed.on_change([&](std::uint64_t held) { seen.push_back(held); });
    cluster->run_for(1ms);
    at(1).feed.want(80);
    EXPECT_LT(until_change(at(0)), 30ms);
    const Duration waited = until_change(at(1));
    EXPECT_GE(waited, release_time);
    EXPECT_LT(waited, release_time + 100ms);
    EXPECT_EQ(shares(), (Amounts{10, 45, 45}));
    EXPECT_EQ(seen, (Amounts{80, 45}));
}

TEST_P(Budgets, KeepEveryShareThroughAChangeOfLeader) {
    start({30, 30, 40});
    lead(0);
    int changes = -2;
    for (const std::size_t i : {1U, 2U}) at(i).feed.on_change([&](std::uint64_t) { ++changes; });
    cluster->power_off(at(0).host);
    cluster->run_for(10s);
    EXPECT_EQ(changes, 0);
    EXPECT_EQ(shares(), (Amounts{30, 40}));
}

TEST_P(Budgets, FallToTheFloorWhenCutOffEvenIfTheComponentHangs) {
    start({80, 80, 0});
    lead(1);
    cluster->hang(at(0).host);
    cluster->isolate(at(0).host);
    EXPECT_GE(until_change(at(0)), hold_time);
    EXPECT_EQ(at(0).feed.held(), 10U);
    EXPECT_GE(until_change(at(1)), release_time);
    EXPECT_EQ(at(1).feed.held(), 80U);
    cluster->heal();
    cluster->resume(at(0).host);
    EXPECT_TRUE(reaches({10, 45, 45}));
}

TEST_P(Budgets, FreeAVanishedShareAfterBothTimesButOtherAmountsAtOnce) {
    start({50, 20, 0});
    lead(1);
    cluster->stop(at(0).host);
    at(1).feed.want(80);
    EXPECT_LT(until_change(at(1)), 30ms);
    EXPECT_EQ(at(1).feed.held(), 40U);
    EXPECT_GE(until_change(at(1)), hold_time + release_time - 100ms);
    EXPECT_EQ(at(1).feed.held(), 80U);
}

TEST_P(Budgets, StayWithinTheTotalIfTheirNodesAreRemoved) {
    start({80, 80, 0});
    ASSERT_TRUE(at(2).group.await(at(2).feed.set_total(120)));
    ASSERT_TRUE(reaches({10, 55, 55}));
    Transaction removal;
    for (const Node& child : at(2).group.registry().find("/feed").children())
        removal.remove("/feed/" + std::string(child.name()));
    ASSERT_TRUE(at(2).group.await(at(2).group.registry().commit(removal.remove("/feed"))));
    ASSERT_TRUE(reaches({10, 10, 10}, 100ms));
    EXPECT_GE(until_change(at(0)), hold_time + release_time);
    EXPECT_TRUE(reaches({10, 55, 55}));
}

TEST_P(Budgets, StopAHungHolderWhoseNodeIsRemovedAlthoughItHoldsALock) {
    start({80, 0, 0});
    Lock lock(at(0).group.registry(), "/lock");
    lock.acquire();
    ASSERT_TRUE(cluster->run_until([&] { return lock.held(); }));
    lead(1);
    cluster->hang(at(0).host);
    Registry& registry = at(1).group.registry();
    for (const Node& record : registry.find("/feed").children()) {
        if (!record.data().ends_with("name=c0")) continue;
        for (const Node& node : registry.find("/feed").children()) {
            if (record.name() == "share-" + std::to_string(node.created_at()))
                registry.remove("/feed/" + std::string(node.name()));
        }
    }
    at(1).feed.want(80);
    EXPECT_TRUE(reaches({10, 10, 80}));
    EXPECT_TRUE(lock.held());
}

TEST_P(Budgets, OpenAlthoughTheWishChangesBeforeEveryDispatch) {
    spec.size = 1;
    Coordinator& host = add(50);
    std::uint64_t wish = 0;
    cluster->set_dispatcher(host, [&] {
        at(0).feed.want(200 + ++wish);
        host.dispatch();
    });
    EXPECT_TRUE(reaches({100}));
}

TEST_P(Budgets, GiveANewHolderNoFloorThatAHungOneStillUses) {
    start({80, 0, 0});
    lead(1);
    cluster->hang(at(0).host);
    options.holders = 4;
    at(1).feed = Budget(at(1).group.registry(), "/feed", options);
    cluster->run_for(10s);
    EXPECT_EQ(at(1).group.metrics().budgets.at(0).floors, 3U);
    cluster->resume(at(0).host);
    ASSERT_TRUE(
        cluster->run_until([&] { return at(1).group.metrics().budgets.at(0).floors == 4; }));
    add(0, Role::observer);
    cluster->run_for(10s);
    EXPECT_EQ(shares(), (Amounts{10, 10, 10, 70}));
}

TEST_P(Budgets, ShareTheRestFairlyBesideAHungHolder) {
    start({70, 0, 0});
    lead(1);
    cluster->hang(at(0).host);
    for (const std::size_t i : {1U, 2U}) at(i).feed.want(80);
    ASSERT_TRUE(reaches({15, 15, 70}));
    cluster->resume(at(0).host);
    ASSERT_TRUE(reaches({33, 33, 34}));
    // A hung holder cannot take a larger share, so that amount goes to the others.
    const std::uint64_t kept = at(0).feed.held();
    cluster->hang(at(0).host);
    at(1).feed.want(0);
    EXPECT_TRUE(reaches({10, kept, 90 - kept}));
}

TEST_P(Budgets, LowerTheTotalOnlyOnceItHoldsAndNameWhatDelaysIt) {
    start({70, 20, 0});
    lead(1);
    EXPECT_EQ(at(1).feed.set_total(29).error().code, ErrorCode::bad_argument);
    cluster->hang(at(0).host);
    ASSERT_TRUE(at(1).group.await(at(1).feed.set_total(50)));
    cluster->run_for(5s);
    EXPECT_EQ(at(1).feed.total(), 100U);
    const std::vector<BudgetStatus> budgets = at(2).group.metrics().budgets;
    ASSERT_EQ(budgets.size(), 1U);
    EXPECT_EQ(std::tie(budgets[0].path, budgets[0].total, budgets[0].requested_total),
              std::tuple("/feed", 100U, 50U));
    ASSERT_EQ(budgets[0].holders.size(), 3U);
    for (const HolderStatus& holder : budgets[0].holders) {
        EXPECT_EQ(holder.hung, holder.name == "c0");
        EXPECT_EQ(holder.share, holder.hung ? 70U : 10U);
    }
    cluster->resume(at(0).host);
    ASSERT_TRUE(cluster->run_until([&] { return at(1).feed.total() == 50; }));
    EXPECT_TRUE(reaches({10, 20, 20}));
}

TEST_P(Budgets, AcceptATotalBeforeTheMemberHasJoined) {
    spec.size = 3;
    for (int i = 0; i < 3; ++i) add(100);
    ASSERT_TRUE(at(0).group.await(at(0).feed.set_total(60)));
    EXPECT_TRUE(reaches({20, 20, 20}));
}

TEST_P(Budgets, KeepTheFloorOfARestartedHolder) {
    start({100, 100, 100});
    cluster->add_invariant("every holder has its floor", [&] { return shares().front() >= 10; });
    for (std::size_t i = 0; i < 3; ++i) {
        cluster->power_off(at(i).host);
        cluster->restart(cluster->hosts()[i]);
        EXPECT_TRUE(reaches({33, 33, 34}));
    }
}

TEST_P(Budgets, GiveASurplusHolderNothingUntilItsFloorIsReserved) {
    spec.size = 3;
    for (int i = 0; i < 3; ++i) add(100);
    ASSERT_TRUE(reaches({33, 33, 34}));
    add(100, Role::observer);
    ASSERT_TRUE(reaches({0, 33, 33, 34}));
    EXPECT_EQ(at(3).feed.problem()->code, ErrorCode::refused);
    cluster->add_invariant("the shares fit the total", [&] { return sum() <= 100; });
    options.holders = 4;
    at(0).feed = Budget(at(0).group.registry(), "/feed", options);
    at(0).feed.want(100);
    EXPECT_TRUE(reaches({25, 25, 25, 25}));
    EXPECT_FALSE(at(3).feed.problem());
}

TEST_P(Budgets, RefuseOptionsThatAreInvalidOrContradictTheStoredOnes) {
    start({100, 100, 100});
    Registry& registry = at(0).group.registry();
    std::deque<Budget> refused;
    refused.emplace_back(registry, "feed", options);
    refused.emplace_back(registry, "/", options);
    refused.emplace_back(registry, "/other", BudgetOptions{.total = 29, .floor = 10});
    refused.emplace_back(registry, "/other", BudgetOptions{.total = 9, .release_time = -1s});
    refused.emplace_back(registry, "/other",
                         BudgetOptions{.total = UINT64_MAX, .floor = UINT64_MAX});
    for (const Budget& budget : refused) EXPECT_TRUE(budget.problem());
    refused.emplace_back(registry, "/feed", BudgetOptions{100, 9, 0, release_time});
    refused.emplace_back(registry, "/feed", BudgetOptions{100, 10, 0, 1s});
    refused.emplace_back(registry, "/feed", BudgetOptions{100, 10, 0, release_time, 9s});
    refused.emplace_back(registry, "/feed", BudgetOptions{200, 10, 11, release_time});
    cluster->run_for(5s);
    for (Budget& budget : refused) {
        ASSERT_TRUE(budget.problem());
        EXPECT_EQ(budget.problem()->code, ErrorCode::bad_argument);
        EXPECT_EQ(budget.held(), 0U);
        EXPECT_FALSE(budget.set_total(500));
    }
    EXPECT_EQ(shares(), (Amounts{33, 33, 34}));
    EXPECT_FALSE(registry.find("/other"));
}

TEST_P(Budgets, WaitForACutOffObserverAfterAllMembersHaveRestarted) {
    options.holders = 4;
    options.hold_time = 6s;
    add(100, Role::observer);
    spec.size = 3;
    for (int i = 0; i < 3; ++i) add(0);
    ASSERT_TRUE(reaches({10, 10, 10, 70}));
    cluster->add_invariant("the shares fit the total", [&] { return sum() <= 100; });
    cluster->isolate(at(0).host);
    for (std::size_t i = 1; i < 4; ++i) cluster->crash(at(i).host);
    for (std::size_t i = 1; i < 4; ++i) cluster->restart(cluster->hosts()[i]);
    at(1).feed.want(100);
    EXPECT_TRUE(cluster->run_until([&] { return at(1).feed.held() == 70; }));
}

TEST_P(Budgets, StayWithinTheTotalUnderRandomFaultsAndRecover) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        cluster.emplace(ClusterOptions{.seed = seed});
        start({100, 100, 100, 100, 100});
        std::mt19937_64 random(seed);
        bool varies = true;
        cluster->every(130ms, [&] {
            if (const auto chargers = all(); varies && !chargers.empty())
                chargers[random() % chargers.size()]->feed.want(random() % 60);
        });
        cluster->run_with_faults(40s, [&] { return sum() <= 100; });
        varies = false;
        for (Charger* each : all()) each->feed.want(100);
        EXPECT_TRUE(reaches({20, 20, 20, 20, 20}, 30s)) << seed;
        cluster.reset();
    }
}

}  // namespace
}  // namespace quorate::testing
