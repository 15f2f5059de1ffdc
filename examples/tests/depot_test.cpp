// Judges the depot example by the chargers' current and by the bills, under random faults.
// QUORATE_DEPOT_SEEDS sets the number of seeds.
#include "../depot.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "depot_plant.h"

using namespace std::chrono_literals;

namespace {

using DepotController = depot::Controller<depot_plant::Charger>;

struct Depot {
    explicit Depot(std::uint64_t seed) : plant(seed) {
        for (depot_plant::Charger& charger : plant.chargers) {
            const auto program = [this, &charger](quorate::Coordinator& host) {
                auto& controller = cluster.make<DepotController>(host, charger);
                cluster.every(host, 100ms, [this, &controller] { cycle(controller); });
            };
            cluster.add({.component = charger.name(), .data_dir = "data"}, program);
        }
        cluster.add_invariant("the feed is not overloaded",
                              [&] { return !plant.was_overloaded(); });
    }

    static depot_plant::Bills bills_of(const DepotController& controller) {
        depot_plant::Bills bills(controller.ledger.accounts.begin(),
                                 controller.ledger.accounts.end());
        bills.erase("tariff");
        return bills;
    }
    void cycle(DepotController& controller) {
        controller.cycle();
        if (const std::string wrong = plant.find_wrong_bill(bills_of(controller)); !wrong.empty())
            throw quorate::testing::Failure(wrong);
        if (++cycles % 100 != 0 || !proposes) return;
        const auto count = [this](const quorate::RequestDone& done) {
            if (done.ok()) ++approved;
            if (!done.ok() && done.error->code == quorate::ErrorCode::refused) --maybe_approved;
        };
        if (controller.replica.propose("tariff 1", {}, count)) ++maybe_approved;
    }
    /// Returns whether every replica has all bills, and the same tariff.
    bool is_settled() const {
        const auto controllers = cluster.all<DepotController>();
        return std::ranges::all_of(controllers, [&](const DepotController* each) {
            return plant.is_settled(bills_of(*each)) &&
                   each->ledger.accounts == controllers.front()->ledger.accounts;
        });
    }

    std::uint64_t cycles = 0;
    bool proposes = true;
    std::int64_t approved = 0;
    std::int64_t maybe_approved = 0;  ///< includes `approved`
    depot_plant::Plant plant;
    quorate::testing::Cluster& cluster = plant.cluster;
};

TEST(Depot, UsesTheWholeFeedWithoutExceedingIt) {
    Depot depot(1);
    EXPECT_TRUE(depot.cluster.run_until([&] { return depot.plant.current() > 300; }, 60s));
    EXPECT_TRUE(depot.cluster.run_until([&] { return depot.approved > 0; }));
}

TEST(Depot, KeepsTheLimitAndBillsOnceUnderRandomFaults) {
    const char* const stated = std::getenv("QUORATE_DEPOT_SEEDS");
    const std::uint64_t seeds = stated != nullptr ? std::stoull(stated) : 10;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        SCOPED_TRACE(seed);
        Depot depot(seed);
        depot.cluster.run_with_faults(30s, [] { return true; });
        depot.proposes = false;
        depot.plant.close();
        ASSERT_TRUE(depot.cluster.run_until([&] { return depot.is_settled(); }));
        const std::int64_t tariff =
            depot.cluster.all<DepotController>().front()->ledger.accounts["tariff"];
        EXPECT_GE(tariff, depot.approved);
        ASSERT_LE(tariff, depot.maybe_approved);
    }
}

}  // namespace
