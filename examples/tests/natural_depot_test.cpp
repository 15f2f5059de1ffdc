// Shows that the default random faults expose the natural program for a charging depot, which is
// wrong. Its leader computes the shares and sends them, and its chargers bill with plain submit().
#include <gtest/gtest.h>

#include <array>
#include <sstream>

#include "depot_plant.h"

using namespace std::chrono_literals;

namespace {

/// The commands are `CHARGER AMOUNT`.
struct NaturalLedger : quorate::StateMachine {
    std::string apply(std::string_view command, const quorate::CommandInfo&) override {
        add(command);
        return {};
    }
    std::string snapshot() const override {
        std::ostringstream text;
        for (const auto& [name, amount] : bills) text << name << ' ' << amount << '\n';
        return text.str();
    }
    void restore(std::string_view snapshot) override {
        bills.clear();
        add(snapshot);
    }
    void add(std::string_view lines) {
        std::istringstream text{std::string(lines)};
        std::string name;
        for (std::uint64_t amount = 0; text >> name >> amount;) bills[name] += amount;
    }

    depot_plant::Bills bills;
};

class NaturalController {
public:
    /// `billed` counts the records whose completion has run. It survives a restart, as a file
    /// would.
    NaturalController(quorate::Coordinator& host, depot_plant::Charger& charger,
                      std::size_t& billed)
        : group_(
              host.join_group("depot", "A", {.size = depot_plant::charger_count, .durable = true})),
          charger_(charger),
          billed_(billed) {
        group_.on_message_to_leader([this](const quorate::MessageToLeader& wish) {
            std::istringstream text(wish.data.str());
            if (std::string name; text >> name) text >> wishes_[name];
        });
        group_.on_message([this](const quorate::Message& shares) {
            std::istringstream text(shares.data.str());
            std::string name;
            for (std::uint64_t amperes = 0; text >> name >> amperes;) {
                if (name == charger_.name()) share_ = amperes;
            }
        });
    }

    const depot_plant::Bills& bills() const { return ledger_.bills; }

    void cycle() {
        charger_.command(share_);
        if (group_.has_quorum())
            group_.send_to_leader(charger_.name() + ' ' + std::to_string(charger_.wanted()));
        if (group_.am_leader()) send_shares();
        if (!is_submitting_ && billed_ < charger_.records().size()) submit_bill();
    }

private:
    /// Reserves all floors, and divides the rest in proportion to the wishes.
    void send_shares() {
        using namespace depot_plant;
        constexpr std::uint64_t rest = feed_amperes - charger_count * floor_amperes;
        std::uint64_t wished = 0;
        for (const auto& [name, wish] : wishes_) wished += wish;
        std::ostringstream text;
        for (const auto& [name, wish] : wishes_)
            text << name << ' ' << floor_amperes + wish * rest / std::max(wished, rest) << '\n';
        group_.send(text.str());
    }
    /// Calls retry() after an unknown outcome, so only a restart can repeat a bill.
    void submit_bill() {
        const auto on_done = [this](const quorate::RequestDone& done) {
            is_submitting_ = false;
            if (done.ok() || done.error->code == quorate::ErrorCode::reply_lost) {
                ++billed_;
                unknown_.reset();
            } else if (done.error->code == quorate::ErrorCode::unknown_outcome) {
                unknown_ = done.request;
            }
        };
        const std::string bill =
            charger_.name() + ' ' + std::to_string(charger_.records()[billed_]);
        is_submitting_ =
            (unknown_ ? replica_.retry(*unknown_, on_done) : replica_.submit(bill, on_done)).ok();
    }

    quorate::Group& group_;
    depot_plant::Charger& charger_;
    std::size_t& billed_;
    std::map<std::string, std::uint64_t> wishes_;
    std::uint64_t share_ = depot_plant::floor_amperes;
    NaturalLedger ledger_;
    quorate::Replicated replica_{group_, "ledger", ledger_};
    bool is_submitting_ = false;
    std::optional<quorate::RequestId> unknown_;
};

struct NaturalDepot {
    explicit NaturalDepot(std::uint64_t seed) : plant(seed) {
        for (std::size_t i = 0; i < billed.size(); ++i) {
            const auto program = [this, i](quorate::Coordinator& host) {
                auto& controller =
                    cluster.make<NaturalController>(host, plant.chargers[i], billed[i]);
                cluster.every(host, 100ms, [this, &controller] {
                    controller.cycle();
                    if (wrong_bill.empty()) wrong_bill = plant.find_wrong_bill(controller.bills());
                });
            };
            cluster.add({.component = plant.chargers[i].name(), .data_dir = "data"}, program);
        }
    }

    std::array<std::size_t, depot_plant::charger_count> billed{};
    std::string wrong_bill;
    depot_plant::Plant plant;
    quorate::testing::Cluster& cluster = plant.cluster;
};

constexpr quorate::Duration depot_run_time = 30s;

/// Returns the first of 20 seeds whose random faults make `is_correct` false, or 0 if none does.
std::uint64_t first_failing_seed(bool (*is_correct)(const NaturalDepot&)) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        NaturalDepot depot(seed);
        try {
            depot.cluster.run_with_faults(depot_run_time, [&] { return is_correct(depot); });
        } catch (const quorate::testing::Failure& failure) {
            EXPECT_FALSE(is_correct(depot))
                << "the run failed for another reason: " << failure.what();
            return seed;
        }
    }
    return 0;
}

TEST(NaturalDepot, OverloadsTheFeedBrieflyWithoutFaultsAndForLongerWithFaults) {
    // Only a fault can delay a lower share by more than one cycle and the charger's own delay.
    const auto has_only_brief_overloads = [](const NaturalDepot& depot) {
        return depot.plant.longest_overload() < depot_plant::longest_delay + 200ms;
    };
    const std::uint64_t seed = first_failing_seed(has_only_brief_overloads);
    ASSERT_NE(seed, 0U);

    // One charger may raise its current before another has lowered its own.
    NaturalDepot undisturbed(seed);
    undisturbed.cluster.run_for(depot_run_time);
    EXPECT_TRUE(undisturbed.plant.was_overloaded());
    EXPECT_TRUE(has_only_brief_overloads(undisturbed));
}

TEST(NaturalDepot, BillsASessionTwiceOnlyWithFaults) {
    const std::uint64_t seed =
        first_failing_seed([](const NaturalDepot& depot) { return depot.wrong_bill.empty(); });
    ASSERT_NE(seed, 0U);

    NaturalDepot undisturbed(seed);
    undisturbed.cluster.run_for(depot_run_time);
    undisturbed.plant.close();
    const depot_plant::Bills& bills = undisturbed.cluster.all<NaturalController>()[0]->bills();
    EXPECT_TRUE(undisturbed.cluster.run_until([&] { return undisturbed.plant.is_settled(bills); }));
    EXPECT_EQ(bills.size(), depot_plant::charger_count);
    EXPECT_EQ(undisturbed.wrong_bill, "");
}

TEST(DepotPlant, ChargerFollowsWithADelayAndFallsToItsFloorWithoutCommands) {
    depot_plant::Plant plant(1);
    depot_plant::Charger& charger = plant.chargers[0];
    ASSERT_TRUE(plant.cluster.run_until([&] { return charger.wanted() > 0; }));
    charger.command(16);
    plant.cluster.run_for(49ms);
    EXPECT_EQ(charger.current(), depot_plant::floor_amperes);
    plant.cluster.run_for(depot_plant::longest_delay);
    EXPECT_EQ(charger.current(), 16U);
    charger.command(16);
    plant.cluster.run_for(depot_plant::command_timeout - 1ms);
    EXPECT_EQ(charger.current(), 16U);
    plant.cluster.run_for(2ms);
    EXPECT_EQ(charger.current(), depot_plant::floor_amperes);

    EXPECT_FALSE(plant.was_overloaded());
    plant.set_feed(depot_plant::floor_amperes - 1);
    EXPECT_TRUE(plant.was_overloaded());
}

TEST(DepotPlant, AcceptsLateBillsButNoRepeatedOrSkippedOnes) {
    depot_plant::Plant plant(1);
    const std::vector<std::uint64_t>& records = plant.chargers[0].records();
    ASSERT_TRUE(plant.cluster.run_until([&] { return records.size() == 2; }));
    EXPECT_EQ(plant.find_wrong_bill({{"c1", records[0]}}), "");
    EXPECT_EQ(plant.find_wrong_bill({{"c1", records[0] + records[1]}}), "");
    EXPECT_NE(plant.find_wrong_bill({{"c1", 2 * records[0]}}), "");
    EXPECT_NE(plant.find_wrong_bill({{"c1", records[1]}}), "");
    plant.close();
    plant.cluster.run_for(10s);
    EXPECT_FALSE(plant.is_settled({{"c1", records[0] + records[1]}}));
}

}  // namespace
