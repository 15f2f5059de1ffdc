// Tests that fencing tokens rise across incarnations whose clocks show different years.
#include "table_group.h"

namespace quorate::testing {
namespace {

/// The age of the date 2000 on a simulated host.
constexpr int years_since_2000 = 25;

void step_years(TableGroup& plant, std::size_t i, int years) {
    for (int step = 0; step < std::abs(years); ++step)
        plant.cluster.step_clock(plant.host(i), (years < 0 ? -365 : 365) * 24h);
}

/// Returns the change number of a new node, which is what a lock's token is.
std::uint64_t next_change_number(Group& group, const std::string& path) {
    EXPECT_TRUE(group.await(group.registry().create(path, "")));
    return group.registry().find(path).created_at();
}

TEST(Tokens, RiseAtAResetAfterTheDateWasCorrected) {
    TableGroup plant(3);
    plant.adjust = [](CoordinatorOptions& options) { options.keep_state_on_reset = true; };
    for (std::size_t i = 0; i < 3; ++i) {
        plant.start(i);
        step_years(plant, i, -years_since_2000);
    }
    plant.cluster.run_until_leader();
    const std::uint64_t epoch = plant.group(0).status().epoch;
    ASSERT_LT(epoch, 1'000'000'000U);
    const std::uint64_t before = next_change_number(plant.group(0), "/before");
    for (std::size_t i = 0; i < 3; ++i) step_years(plant, i, years_since_2000);
    for (const std::size_t i : {1, 2}) plant.start(i);
    ASSERT_TRUE(plant.await([&] { return plant.group(0).status().epoch > epoch; }));
    plant.cluster.run_until_leader();
    EXPECT_GT(next_change_number(plant.group(0), "/after"), before);

    // A founding that knows no epoch takes the date, so the epoch must not be in the future.
    const std::uint64_t second = plant.group(0).status().epoch;
    for (std::size_t i = 0; i < 3; ++i) plant.start(i);
    plant.cluster.run_until_leader();
    EXPECT_GT(plant.group(0).status().epoch, second);
}

TEST(Tokens, DoNotFallToTheDateOfAStrayGroup) {
    TableGroup plant(3);
    plant.start_all();
    const std::uint64_t epoch = plant.group(0).status().epoch;
    Coordinator& stray = plant.cluster.add({}, [](Coordinator& host) {
        (void)host.join_group("plant", "A", {.size = 1, .durable = true}, {.data_dir = "data"});
    });
    step_years(plant, 3, -years_since_2000);
    plant.cluster.isolate(stray);
    plant.cluster.run_for(3s);
    plant.cluster.heal();
    plant.cluster.run_for(3s);
    ASSERT_NE(plant.group(0).status().other_leader, "");
    plant.cluster.stop(stray);
    plant.cluster.run_for(3s);
    for (const std::size_t i : {1, 2}) plant.start(i);
    ASSERT_TRUE(plant.await([&] { return plant.group(0).status().epoch > epoch; }));
    EXPECT_LT(plant.group(0).status().epoch, epoch + 100);
}

TEST(Tokens, OfTheSurvivorOfASplitExceedThoseOfBothSides) {
    for (const std::size_t in_2000 : {0, 2}) {
        TableGroup plant(4);
        plant.spec.size = 3;
        const auto start_pair = [&](std::size_t first) {
            for (const std::size_t i : {first, first + 1}) {
                plant.start(i);
                if (first == in_2000) step_years(plant, i, -years_since_2000);
            }
        };
        start_pair(0);
        plant.cluster.run_for(10s);
        start_pair(2);
        plant.cluster.partition({plant.host(0), plant.host(1)}, {plant.host(2), plant.host(3)});
        plant.cluster.run_for(10s);
        const std::uint64_t highest = std::max(next_change_number(plant.group(0), "/one"),
                                               next_change_number(plant.group(2), "/other"));
        const std::uint64_t epoch =
            std::max(plant.group(0).status().epoch, plant.group(2).status().epoch);
        for (const std::size_t i : {in_2000, in_2000 + 1}) step_years(plant, i, years_since_2000);
        plant.cluster.heal();
        plant.cluster.run_for(20s);
        ASSERT_NE(plant.cluster.leader(), nullptr);
        Group& survivor = *plant.cluster.leader()->get_group("plant", "A");
        EXPECT_GT(survivor.status().epoch, epoch);
        EXPECT_GT(next_change_number(survivor, "/after"), highest);
    }
}

}  // namespace
}  // namespace quorate::testing
