// Both members of a simulated pair follow standby::FenceSchedule. Their power switch is slow, can
// refuse, and completes an order whatever becomes of its sender. After any single fault, one
// machine that can drive the plant must stay on, and get the lease.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "base/random.h"
#include "quorate/testing.h"
#include "standby/fence_schedule.h"
#include "tests/runs.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

class FencedPlant {
public:
    static constexpr Duration delay = 2s;

    explicit FencedPlant(std::uint64_t seed) : random(seed), cluster({.seed = seed}) {
        for (std::size_t i = 0; i < 2; ++i) {
            Machine& machine = machines[i];
            machine.host = &cluster.add({.component = i == 0 ? "anna" : "bert"});
            machine.group = &*machine.host->join_group("plant", "A", {.pair = true});
            machine.group->on_leader_elected([this, &machine](const LeaderElected& elected) {
                machine.schedule.on_leader_elected(cluster.now(), elected.trigger);
            });
            cluster.every(*machine.host, 10ms, [this, i] { follow_schedule(i); });
        }
        cluster.add_invariant("a fit machine is on", [this] {
            return std::ranges::any_of(
                machines, [](const Machine& machine) { return machine.is_on && machine.is_fit; });
        });
        cluster.run_until_leader();
        cluster.run_for(2 * delay);
    }

    void power_off(std::size_t i) {
        if (std::exchange(machines[i].is_on, false)) cluster.power_off(*machines[i].host);
    }
    void cut() { cluster.isolate(*machines[0].host); }
    /// Returns whether one machine ends up with the lease, and without the other.
    bool continues_alone() {
        return cluster.run_until(
            [this] { return machines[0].is_on != machines[1].is_on && cluster.leader(); },
            30 * delay);
    }

    struct Machine {
        Coordinator* host = nullptr;
        Group* group = nullptr;
        standby::FenceSchedule schedule{delay};
        bool is_on = true;
        bool is_fit = true;
        bool is_busy = false;
    };
    base::Random random;
    Cluster cluster;
    std::array<Machine, 2> machines;
    int refusals = 0;  ///< how many of the next orders the switch refuses

private:
    void follow_schedule(std::size_t i) {
        Machine& self = machines[i];
        const Duration now = cluster.now();
        self.schedule.update(now, self.group->status());
        if (self.is_busy || self.schedule.next_attempt_at(now, self.is_fit) > now) return;
        self.is_busy = true;
        const Duration end = self.schedule.begin_attempt(now);
        const Machine& other = machines[1 - i];
        EXPECT_FALSE(other.is_on && other.is_busy) << "two attempts overlap";
        const bool is_refused = std::exchange(refusals, std::max(refusals - 1, 0)) > 0;
        const Duration takes = random.between(1ms, is_refused ? delay / 10 : delay / 2);
        cluster.after(std::min(takes, end - now), [=, this, &self] {
            const bool succeeds = !is_refused && takes <= end - now;
            if (succeeds) power_off(1 - i);
            if (!self.is_on) return;
            if (!succeeds) self.schedule.on_failure(cluster.now());
            self.is_busy = succeeds && self.schedule.confirm(cluster.now());
            if (self.is_busy)
                (void)self.group->continue_alone([&self](const auto&) { self.is_busy = false; });
        });
    }
};

void for_each_seed(const std::function<void(FencedPlant&)>& fault) {
    for (std::uint64_t seed = 1; seed <= tests::runs(60); ++seed) {
        SCOPED_TRACE(seed);
        FencedPlant plant(seed);
        fault(plant);
        ASSERT_TRUE(plant.continues_alone());
    }
}

TEST(PairFence, OneMachineSurvivesACutCableAlthoughTheSwitchRefuses) {
    for_each_seed([](FencedPlant& plant) {
        plant.refusals = static_cast<int>(plant.random.below(12));
        plant.cut();
    });
}

TEST(PairFence, TheFitMachineSurvivesACutCable) {
    for_each_seed([](FencedPlant& plant) {
        plant.machines[plant.random.below(2)].is_fit = false;
        plant.refusals = static_cast<int>(plant.random.below(2));
        plant.cut();
    });
}

TEST(PairFence, OneMachineSurvivesAFlappingCable) {
    for_each_seed([](FencedPlant& plant) {
        for (auto flaps = 1 + plant.random.below(4); flaps > 0; --flaps) {
            plant.cut();
            plant.cluster.run_for(plant.random.between(200ms, 500ms));
            plant.cluster.heal();
            plant.cluster.run_for(plant.random.between(1ms, 500ms));
            if (!plant.machines[0].is_on || !plant.machines[1].is_on) return;
        }
        plant.cut();
    });
}

TEST(PairFence, OneRefusalCostsLessThanATurn) {
    FencedPlant plant(1);
    plant.refusals = 1;
    plant.power_off(plant.cluster.leader() == plant.machines[0].host ? 1 : 0);
    const Duration began = plant.cluster.now();
    plant.cluster.run_for(Timing{}.election_max);
    ASSERT_TRUE(plant.continues_alone());
    EXPECT_LT(plant.cluster.now() - began, FencedPlant::delay + 2 * Timing{}.election_max);
}

}  // namespace
}  // namespace quorate::testing
